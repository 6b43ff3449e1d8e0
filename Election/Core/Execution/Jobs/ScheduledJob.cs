using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>One job during one term: passes its events to <see cref="JobRules"/>, and executes its runs.</summary>
internal sealed class ScheduledJob : ActiveWork
{
    private readonly JobDefinition _job;
    private readonly JobJournal _journal;
    private readonly long _firstTerm;
    private volatile bool _hasBegun;
    private JobRun? _run;
    private CancellationTokenSource? _stopping;

    /// <param name="slot">The slot of a <see cref="JobDefinition"/>.</param>
    /// <param name="term">The current term.</param>
    /// <param name="journal">The job's record.</param>
    /// <param name="position">See <see cref="RetryState.HoldAfterCrash"/>.</param>
    /// <param name="existed">Whether an earlier term has recorded the job, or null if it takes no commands.</param>
    public ScheduledJob(WorkSlot slot, TermContext term, JobJournal journal, int position, bool? existed)
        : base(slot, term)
    {
        (_job, _journal) = ((JobDefinition)slot.Definition, journal);
        var now = Moment.Of(term.Clock);
        Plan = JobRules.Restore(journal.History, _job.Schedule, _job.Retry, position, now);
        _firstTerm = existed == false ? term.Leadership.Token : journal.History.Plan.FirstTerm;
        if (existed == false && slot.Current is ScheduledJob { IsUnfinished: true } lost && Succeeds(lost))
            Plan = JobRules.OnRecordLost(Plan, lost.Plan, now);
        if (existed is not null)
            Plan = JobRules.OnCommands(Plan, term.ExchangeCommands(_job, Plan.Control, existed.Value), now);
        HasFailedEarlier = journal.State.Status == LeaderJobStatus.Failed;
    }

    public override bool IsRunning => Slot.IsBusy;

    public override bool HasBegun => _hasBegun;

    public override bool IsFailing => JobRules.IsFailing(Plan, _job.Retry);

    /// <summary>Whether the next term has to repeat the last run, which was interrupted or has not ended.</summary>
    public bool IsUnfinished { get; private set; }

    public JobState State => _journal.State;

    /// <summary>Whether the last run failed in an earlier term.</summary>
    public bool HasFailedEarlier { get; private set; }

    public JobPlan Plan { get; private set; }

    /// <inheritdoc cref="JobDefinition.RunLimit"/>
    public Turnstile? RunLimit => _job.RunLimit;

    public bool RunsFirst => Plan.Schedule.HoldsBackOtherWork;

    /// <summary>Whether this is a run-once job that has not succeeded, and is neither skipped nor disabled.</summary>
    public bool BlocksLaterJobs => RunsFirst && !_journal.Versions.Contains(Plan.Schedule.Version) &&
        !Plan.Control.IsDisabled && _journal.State.Status != LeaderJobStatus.Skipped;

    /// <summary>When to read the job's schedule again. A node reads it once for all partitions.</summary>
    public long PollAt => Term.Partition is null ? _job.PollAt : long.MaxValue;

    protected override bool IsCanceled => _run!.IsCanceled;

    /// <summary>Applies the latest schedule and commands.</summary>
    public async ValueTask UpdateAsync()
    {
        if (Term.Partition is null)
            await _job.PollAsync();
        var now = Moment.Of(Term.Clock);
        if (_job.Schedule is var schedule && schedule != Plan.Schedule)
            Plan = JobRules.OnScheduleChanged(Plan, schedule, _journal.Versions, now);
        if (Slot.TakeRunRequest())
            Plan = JobRules.OnRequested(Plan, $"local-{Term.Leadership.Token}-{Slot.StartedRuns}", now.Wall);
        var commands = Term.ExchangeCommands(_job, Plan.Control);
        Plan = JobRules.OnCommands(JobRules.OnTime(Plan, now), commands, now);
        while (JobRules.TryDrop(Plan, commands.Cancel, now) is var (plan, dropped))
        {
            (Plan, IsUnfinished) = (plan, false);
            _journal.RecordDropped(dropped.DroppedAs!, now.Wall);
            OnDropped(dropped);
            ReportEnd(dropped.DroppedAs!, request: Plan.StartedRequest);
        }

        ReportCrashes(Plan.Retry, Plan.HeldUntil, now);
    }

    /// <summary>Records the plan, so that a later leader catches up if there is none when the job is due.</summary>
    public async Task SaveAsync(long nextRunAt)
    {
        UpdateJournal();
        await _journal.SaveAsync(nextRunAt);
        OnRecorded();
    }

    /// <summary>Runs the job and records the result. Returns null if the term ends before the run starts.</summary>
    public async Task<JobResult?> RunAsync(RunReason reason)
    {
        using var turn = await Slot.EnterAsync(Term, _job.Retry.TimeLimit);
        if (turn is null || Slot.IsYielding)
            return null;
        var now = Moment.Of(Term.Clock);
        Plan = JobRules.OnStarted(Plan, reason, now);
        UpdateJournal();
        IsUnfinished = _job.Retry.Allows(retries: 1);
        var report = await _journal.RecordStartAsync(now.Wall, keepsError: reason != RunReason.Schedule);
        if (_stopping is null || _run!.WasSignaled)
            _stopping = CancellationTokenSource.CreateLinkedTokenSource(Term.Stopping);
        var run = _run = new JobRun(_job, Term, Plan.Unfinished!, report);
        OnRecorded();
        JobResult result;
        using (var span = Term.Context.Main.Telemetry.StartJob(Name, Term.Leadership.Token, Key))
        {
            var isRoutine = Plan.Schedule.Period is not null && reason != RunReason.Request;
            result = await ExecuteAsync(span, () => run.InvokeAsync(_stopping), isRoutine);
            result = result with { ReturnedAfterCancellation = run.ReturnedAfterCancellation };
        }

        now = Moment.Of(Term.Clock);
        Plan = JobRules.OnEnded(Plan, result, _job.Retry, now);
        (Error, HasFailedEarlier) = (result.Outcome == RunOutcome.Failed ? result.Text : null, false);
        IsUnfinished &= result.Outcome == RunOutcome.Stopped || !Term.Leadership.IsTrusted;
        _journal.RecordEnd(result, isRetry: reason == RunReason.Retry);
        if (result.Outcome == RunOutcome.Canceled)
            OnDropped(Plan.Unfinished!);
        if (result.Outcome == RunOutcome.Failed && Plan is { RetryAt: null, Retry.Failures: > 1 and var attempts })
            JobLog.RetriesExhausted(Term.Logger, Term.Context.Main.Election, Name, attempts);
        var next = JobRules.Decide(Plan, now);
        await SaveAsync(now.ToTimestamp(next.Run is null ? next.WaitUntil : now.After(default), Term.Clock));
        Slot.NotifyRunRecorded(Slot.StartedRuns, _journal);
        ReportEnd(result.JobOutcomeName, result, Plan.StartedRequest);
        return result;
    }

    private void OnDropped(Occurrence run)
    {
        var election = Term.Context.Main.Election;
        if (run.DroppedAs == PastRun.Missed)
        {
            JobLog.Missed(Term.Logger, election, Name, run.Time, Plan.Schedule.StartWindow!.Value);
            return;
        }

        (Error, HasFailedEarlier) = (null, false);
        JobLog.Canceled(Term.Logger, election, Name, run.Time, Term.Context.Commands.For(_job).Cancel!.By);
    }

    /// <summary>Whether no other node is known to have had a term since an earlier one of this node.</summary>
    private bool Succeeds(ScheduledJob earlier) =>
        (Term.Leadership.Succession.Previous?.Term ?? 0) <= earlier.Term.Leadership.Token;

    private void OnRecorded()
    {
        Slot.ObserveRecord(_firstTerm);
        _hasBegun = true;
    }

    private void UpdateJournal()
    {
        var saved = Plan.Save();
        var isLimited = Plan.LastRun >= Plan.DueSince && saved.FirstAttemptUntil - Plan.LastRun > _job.Retry.TimeLimit;
        _journal.Update(saved with
        {
            FirstAttemptUntil = isLimited ? Plan.LastRun + _job.Retry.TimeLimit : saved.FirstAttemptUntil,
            FirstTerm = _firstTerm,
            // A configured grace period says for how long the failures of a scheduled job are tolerated.
            IsFailing = IsFailing && (_job.Override.GracePeriod is null || Plan.Schedule.IsManual),
            // No retry follows a miss, so there is nothing to wait for.
            GracePeriod = Plan.Unfinished?.DroppedAs == PastRun.Missed
                ? _job.Override.GracePeriod ?? TimeSpan.Zero
                : _job.GetGracePeriod(Plan.Scheduled?.Wall ?? Term.Clock.GetUtcNow()),
        });
    }
}
