using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Jobs;

/// <summary>One job during one term: passes its events to <see cref="JobRules"/>, and executes its runs.</summary>
internal sealed class ScheduledJob : TermWork
{
    private readonly JobDefinition _job;
    private readonly JobJournal _journal;

    /// <param name="slot">The slot of a <see cref="JobDefinition"/>.</param>
    /// <param name="term">The current term.</param>
    /// <param name="journal">The job's record.</param>
    /// <param name="position">See <see cref="RetryState.HoldAfterCrash"/>.</param>
    /// <param name="existed">Whether an earlier term has recorded the job, or null if it takes no commands.</param>
    public ScheduledJob(WorkSlot slot, WorkTerm term, JobJournal journal, int position, bool? existed)
        : base(slot, term)
    {
        (_job, _journal) = ((JobDefinition)slot.Definition, journal);
        var now = Moment.Of(term.Clock);
        Plan = JobRules.Restore(journal.History, _job.Schedule, _job.Retry, position, now);
        if (existed is not null)
            Plan = JobRules.OnCommands(Plan, term.ExchangeCommands(_job, Plan.Control, existed.Value), now);
        HasFailedEarlier = journal.State.Status == LeaderJobStatus.Failed;
    }

    public override bool IsRunning => Slot.IsBusy;

    public JobState State => _journal.State;

    /// <summary>Whether the last run failed in an earlier term.</summary>
    public bool HasFailedEarlier { get; private set; }

    public JobPlan Plan { get; private set; }

    /// <inheritdoc cref="JobDefinition.RunLimit"/>
    public Turnstile? RunLimit => _job.RunLimit;

    public bool RunsOnce => Plan.Schedule.Version is not null;

    /// <summary>Whether this is a run-once job that has not succeeded, and is neither skipped nor disabled.</summary>
    public bool BlocksLaterJobs => Plan.Schedule.Version is { } version && !_journal.Versions.Contains(version) &&
        !Plan.Control.IsDisabled && _journal.State.Status != LeaderJobStatus.Skipped;

    /// <summary>When to read the job's schedule again. A node reads it once for all partitions.</summary>
    public long PollAt => Term.Partition is null ? _job.PollAt : long.MaxValue;

    /// <summary>Applies the latest schedule and commands.</summary>
    public async ValueTask UpdateAsync()
    {
        if (Term.Partition is null)
            await _job.PollAsync();
        var now = Moment.Of(Term.Clock);
        if (_job.Schedule is var schedule && schedule != Plan.Schedule)
            Plan = JobRules.OnScheduleChanged(Plan, schedule, _journal.Versions, now);
        if (Slot.TakeRunRequest())
            Plan = Plan with { IsRequested = true };
        Plan = JobRules.OnCommands(Plan, Term.ExchangeCommands(_job, Plan.Control), now);
        ReportCrashes(Plan.Retry, Plan.HeldUntil, now);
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
        using var turn = await Slot.EnterAsync(Term);
        if (turn is null || Slot.IsYielding)
            return null;
        var now = Moment.Of(Term.Clock);
        Plan = JobRules.OnStarted(Plan, reason, now);
        UpdateJournal();
        var report = await _journal.RecordStartAsync(now.Wall);
        JobResult result;
        using (var span = Term.Context.Main.Telemetry.StartJob(Name, Term.Leadership.Token, Term.Partition?.Key))
        {
            var isRoutine = Plan.Schedule.Period is not null && reason != RunReason.Request;
            result = await ExecuteAsync(span, () => InvokeAsync(report), isRoutine);
        }

        now = Moment.Of(Term.Clock);
        Plan = JobRules.OnEnded(Plan, result, _job.Retry, now);
        (Error, HasFailedEarlier) = (result.Outcome == RunOutcome.Failed ? result.Text : null, false);
        _journal.RecordEnd(result, isRetry: reason == RunReason.Retry);
        if (result.Outcome == RunOutcome.Failed && Plan is { RetryAt: null, Retry.Failures: > 1 and var attempts })
            JobLog.RetriesExhausted(Term.Logger, Term.Context.Main.Election, Name, attempts);
        var next = JobRules.Decide(Plan, now);
        await SaveAsync(now.ToTimestamp(next.Run is null ? next.WaitUntil : now.After(default), Term.Clock));
        Slot.NotifyRunRecorded(Slot.StartedRuns, _journal);
        return result;
    }

    private void UpdateJournal()
    {
        var saved = Plan.Save();
        var isLimited = Plan.LastRun >= Plan.DueSince && saved.FirstAttemptUntil - Plan.LastRun > _job.Retry.TimeLimit;
        _journal.Update(saved with
        {
            FirstAttemptUntil = isLimited ? Plan.LastRun + _job.Retry.TimeLimit : saved.FirstAttemptUntil,
            GracePeriod = _job.GetGracePeriod(Plan.Scheduled?.Wall ?? Term.Clock.GetUtcNow()),
        });
    }

    private async Task<JobOutcome?> InvokeAsync(Func<double, Task> report)
    {
        var limit = _job.Retry.TimeLimit;
        using var timeout = limit is null ? null : new CancellationTokenSource(limit.Value.ForTimer(), Term.Clock);
        using var linked =
            timeout is null ? null : CancellationTokenSource.CreateLinkedTokenSource(Term.Stopping, timeout.Token);
        JobOutcome? outcome = null;
        try
        {
            await Term.Election.Threads.StartLongRunning(async () =>
            {
                // Recording the start and creating the thread may have taken a long time.
                if (Term.IsEnding)
                    return;
                await using var scope = _job.Scopes?.CreateAsyncScope();
                var context = Term.CreateContext(scope?.ServiceProvider, report);
                outcome = await _job.Job.RunAsync(context, linked?.Token ?? Term.Stopping) ??
                    throw new InvalidOperationException($"The job returned null instead of a {nameof(JobOutcome)}.");
            });
            return outcome;
        }
        catch (OperationCanceledException) when (Term.IsEnding)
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
