using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Jobs;

/// <summary>One job during one term: passes its events to <see cref="JobRules"/>, and executes its runs.</summary>
internal sealed class ScheduledJob
{
    private readonly JobDefinition _job;
    private readonly WorkTerm _term;
    private readonly JobJournal _journal;

    /// <param name="worker">The worker of a <see cref="JobDefinition"/>.</param>
    /// <param name="term">The current term.</param>
    /// <param name="journal">The job's record.</param>
    /// <param name="position">See <see cref="RetryState.HoldAfterCrash"/>.</param>
    /// <param name="existed">Whether an earlier term has recorded the job, or null if it takes no commands.</param>
    public ScheduledJob(Worker worker, WorkTerm term, JobJournal journal, int position, bool? existed)
    {
        (Worker, _job, _term, _journal) = (worker, (JobDefinition)worker.Definition, term, journal);
        var now = Moment.Of(term.Clock);
        Plan = JobRules.Restore(journal.History, _job.Schedule, _job.Retry, position, now);
        if (existed is not null)
            Plan = JobRules.OnCommands(Plan, term.ExchangeCommands(_job, Plan.Control, existed.Value), now);
        worker.HasFailedEarlier = journal.State.Status == LeaderJobStatus.Failed;
        worker.Journal = journal;
    }

    public Worker Worker { get; }

    public string Name => _job.Name;

    public JobPlan Plan { get; private set; }

    /// <inheritdoc cref="JobDefinition.RunLimit"/>
    public Turnstile? RunLimit => _job.RunLimit;

    public bool RunsOnce => Plan.Schedule.Version is not null;

    /// <summary>Whether this is a run-once job that has not succeeded, and is neither skipped nor disabled.</summary>
    public bool BlocksLaterJobs => Plan.Schedule.Version is { } version && !_journal.Versions.Contains(version) &&
        !Plan.Control.IsDisabled && _journal.State.Status != LeaderJobStatus.Skipped;

    /// <summary>When to read the job's schedule again. A node reads it once for all partitions.</summary>
    public long PollAt => _term.Partition is null ? _job.PollAt : long.MaxValue;

    /// <summary>Applies the latest schedule and commands.</summary>
    public async ValueTask UpdateAsync()
    {
        if (_term.Partition is null)
            await _job.PollAsync();
        var now = Moment.Of(_term.Clock);
        if (_job.Schedule is var schedule && schedule != Plan.Schedule)
            Plan = JobRules.OnScheduleChanged(Plan, schedule, _journal.Versions, now);
        if (Worker.TakeRunRequest())
            Plan = Plan with { IsRequested = true };
        Plan = JobRules.OnCommands(Plan, _term.ExchangeCommands(_job, Plan.Control), now);
        Worker.ReportCrashes(_term, Plan.Retry, Plan.HeldUntil, now);
    }

    /// <summary>Records the plan, so that a later leader catches up if there is none when the job is due.</summary>
    public Task SaveAsync(long nextRunAt)
    {
        UpdateJournal();
        return _journal.SaveAsync(nextRunAt);
    }

    /// <summary>Runs the job and records the result. Returns null if the term ends before the run starts.</summary>
    public async Task<JobResult?> RunAsync(RunReason reason)
    {
        using var turn = await Worker.EnterAsync(_term);
        if (turn is null || Worker.IsYielding)
            return null;
        var now = Moment.Of(_term.Clock);
        Plan = JobRules.OnStarted(Plan, reason, now);
        UpdateJournal();
        var report = await _journal.RecordStartAsync(now.Wall);
        JobResult result;
        using (var span = _term.Context.Main.Telemetry.StartJob(Name, _term.Leadership.Token, _term.Partition?.Key))
        {
            var isRoutine = Plan.Schedule.Period is not null && reason != RunReason.Request;
            result = await Worker.ExecuteAsync(_term, span, () => InvokeAsync(report), isRoutine);
        }

        now = Moment.Of(_term.Clock);
        Plan = JobRules.OnEnded(Plan, result, _job.Retry, now);
        (Worker.Error, Worker.HasFailedEarlier) = (result.Outcome == RunOutcome.Failed ? result.Text : null, false);
        _journal.RecordEnd(result, isRetry: reason == RunReason.Retry);
        if (result.Outcome == RunOutcome.Failed && Plan is { RetryAt: null, Retry.Failures: > 1 and var attempts })
            JobLog.RetriesExhausted(_term.Logger, _term.Context.Main.Election, Name, attempts);
        var next = JobRules.Decide(Plan, now);
        await SaveAsync(now.ToTimestamp(next.Run is null ? next.WaitUntil : now.After(default), _term.Clock));
        Worker.NotifyRunRecorded(Worker.StartedRuns, _journal);
        return result;
    }

    private void UpdateJournal()
    {
        var saved = Plan.Save();
        var isLimited = Plan.LastRun >= Plan.DueSince && saved.FirstAttemptUntil - Plan.LastRun > _job.Retry.TimeLimit;
        _journal.Update(saved with
        {
            FirstAttemptUntil = isLimited ? Plan.LastRun + _job.Retry.TimeLimit : saved.FirstAttemptUntil,
            GracePeriod = _job.GetGracePeriod(Plan.Scheduled?.Wall ?? _term.Clock.GetUtcNow()),
        });
    }

    private async Task<JobOutcome?> InvokeAsync(Func<double, Task> report)
    {
        var limit = _job.Retry.TimeLimit;
        using var timeout = limit is null ? null : new CancellationTokenSource(limit.Value.ForTimer(), _term.Clock);
        using var linked =
            timeout is null ? null : CancellationTokenSource.CreateLinkedTokenSource(_term.Stopping, timeout.Token);
        JobOutcome? outcome = null;
        try
        {
            await _term.Election.Threads.StartLongRunning(async () =>
            {
                // Recording the start and creating the thread may have taken a long time.
                if (_term.IsEnding)
                    return;
                await using var scope = _job.Scopes?.CreateAsyncScope();
                var context = _term.CreateContext(scope?.ServiceProvider, report);
                outcome = await _job.Job.RunAsync(context, linked?.Token ?? _term.Stopping) ??
                    throw new InvalidOperationException($"The job returned null instead of a {nameof(JobOutcome)}.");
            });
            return outcome;
        }
        catch (OperationCanceledException) when (_term.IsEnding)
        {
            return null;
        }
        catch (OperationCanceledException canceled) when (timeout?.IsCancellationRequested == true)
        {
            throw new TimeoutException(
                FormattableString.Invariant($"The run exceeded its time limit of {limit!.Value.TotalSeconds:0.###} s."),
                canceled);
        }
    }
}
