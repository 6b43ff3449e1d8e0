using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>One job during one term: passes its events to <see cref="JobRules"/>, and executes its runs.</summary>
internal sealed class ScheduledJob : ActiveWork
{
    private static readonly TimeSpan SaveRetryInterval = TimeSpan.FromSeconds(10);

    private readonly JobDefinition _job;
    private readonly JobJournal _journal;
    private readonly JobHistory _history;
    private readonly ClosedRunReporter _reporter;
    private readonly FailedRunReporter? _failures;
    private readonly JobCancellation _cancellation;
    private readonly long _firstTerm;
    private readonly int _position;
    private volatile bool _hasBegun;
    private volatile bool _hasUnreadableRecord;
    private long _saveAgainAt = long.MaxValue;
    private JobPlan _acknowledged;
    private JobAttempt? _attempt;
    private JobResult? _result;
    private OtherKind? _otherKind;
    private string? _lastError;
    private volatile string? _zoneError;
    private bool _lacksStoredZone;

    /// <param name="slot">The slot of a <see cref="JobDefinition"/>.</param>
    /// <param name="term">The current term.</param>
    /// <param name="journal">The job's record.</param>
    /// <param name="position">See <see cref="BackoffState.HoldAfterCrash"/>.</param>
    /// <param name="existed">Whether an earlier term has recorded the job.</param>
    public ScheduledJob(WorkSlot slot, TermContext term, JobJournal journal, int position, bool existed)
        : base(slot, term)
    {
        _job = (JobDefinition)slot.Definition;
        _journal = journal;
        _reporter = new(_job, term);
        _cancellation = new(term);
        _position = position;
        _failures = term.Context.Failures is { } queue ? new(_job, term, journal, queue) : null;
        _firstTerm = existed ? journal.History.Plan.FirstTerm : term.Leadership.Token;
        var stored = journal.State;
        HasFailedEarlier = stored.Status == LeaderJobStatus.Failed;
        _lastError = stored.View.Outcomes.Error;

        var now = Moment.Of(term.Clock);
        _history = slot.Current is ScheduledJob earlier
            ? JobRules.KeepServed(journal.History, earlier._acknowledged)
            : journal.History;
        var commands = term.ExchangeCommands(_job, _history.Plan.Control, existed);
        _otherKind = commands.OtherKind;
        _lacksStoredZone = _job.Schedule.InZone(commands.Listing?.TimeZone) is null && stored.HasCronSchedule &&
            JobSchedule.ParseCron(stored.Schedule) is null;
        Plan = _acknowledged = Restore(commands, now);
        if (!existed && slot.Current is ScheduledJob { InterruptedRun: { } run } lost && Succeeds(lost))
            Plan = JobRules.OnRecordLost(Plan, run, lost.Plan.Failures.DueSince, now);
    }

    /// <inheritdoc cref="JobCancellation.Canceled"/>
    public Task TokenCanceled => _cancellation.Canceled;

    public override bool IsRunning => Slot.IsBusy;

    public override bool HasBegun => _hasBegun;

    public override Outcomes Outcomes => HasUnreadableRecord ? UnreadableRecord.Outcomes : OwnOutcomes;

    /// <summary>Whether the stored state cannot be parsed. It stays in the ledger until a run is requested.</summary>
    public bool HasUnreadableRecord { get => _hasUnreadableRecord; init => _hasUnreadableRecord = value; }

    /// <summary>Whether this node does not know the time zone of the partition's key.</summary>
    public bool HasUnknownZone => _zoneError is not null;

    /// <inheritdoc cref="RecordWriter.Error"/>
    public string? WriteError => _journal.WriteError;

    /// <summary>The run that the next term has to repeat, because it was interrupted or has not ended.</summary>
    public JobRun? InterruptedRun { get; private set; }

    public JobState State => _journal.State;

    public JobPlan Plan { get; private set; }

    /// <inheritdoc cref="JobDefinition.RunLimit"/>
    public RunLimit? RunLimit => _job.RunLimit;

    public bool RunsFirst => Plan.Schedule.HoldsBackOtherWork;

    /// <summary>Whether this is a run-once job that has not succeeded, and is neither skipped nor disabled.</summary>
    public bool BlocksLaterJobs => RunsFirst && !_journal.Versions.Contains(Plan.Schedule.Version) &&
        !Plan.Control.IsDisabled && _journal.State.Status != LeaderJobStatus.Skipped;

    /// <summary>Whether this is a run-once job that was canceled, and runs again only on request.</summary>
    public bool IsVersionCanceled => Plan is { Schedule.Version: { } version, HasWork: false } plan && !IsRunning &&
        CanceledVersion.Contains(plan.CanceledVersions, version);

    /// <summary>Whether the partition's key was removed, and the store shows nothing unfinished for it.</summary>
    public bool IsSettledRemoval =>
        _hasBegun && _journal.IsWritten && _acknowledged is { IsRemoved: true, RemainingCount: 0 };

    /// <summary>When to save again, or to read the schedule, which all partitions of a node share.</summary>
    public long PollAt => Math.Min(_saveAgainAt, Term.Partition is null ? _job.PollAt : long.MaxValue);

    protected override bool IsCanceled => _attempt!.IsCanceled;

    private Outcomes OwnOutcomes => Plan.Failures.ToOutcomes(_job.Policy) with
    {
        IsDown = !IsRunning && (Error is not null || HasFailedEarlier || _zoneError is not null),
        Error = _zoneError ?? Error ?? (Plan.Failures.FailedRuns > 0 ? _lastError : null),
    };

    /// <inheritdoc cref="JobRules.OnFirstRecorded"/>
    public void ListEarlierOccurrences() => Plan = JobRules.OnFirstRecorded(Plan, _job.CreatedAt);

    /// <summary>Applies the latest schedule and commands.</summary>
    public async ValueTask UpdateAsync()
    {
        if (Term.Partition is null)
            await _job.PollAsync();

        var now = Moment.Of(Term.Clock);
        var commands = Term.ExchangeCommands(_job, Plan.Control);
        if (commands.OtherKind is { } other && other != _otherKind)
        {
            // The plan that this term has restored may have closed occurrences as missed that the other kind served.
            Plan = _hasBegun ? JobRules.OnKindChanged(Plan, other, now) : Restore(commands, now);
            _otherKind = other;
        }

        CheckKeyZone(commands.Listing);
        if (_lacksStoredZone && _zoneError is null)
        {
            Plan = Restore(commands, now);
            _lacksStoredZone = false;
        }

        if (Slot.TakeRunRequest())
            Plan = JobRules.OnRequested(Plan, RunIds.OfLocalRequest(Term.Leadership.Token, Slot.StartedRuns), now.Wall);

        Plan = JobRules.Update(Plan, commands, now);
        var schedule = JobRules.InKeyZone(_job.Schedule, commands, Plan.Schedule);
        if (schedule.Within(Plan.Schedule) != Plan.Schedule && !Plan.IsRemoved)
            Plan = JobRules.Update(JobRules.OnScheduleChanged(Plan, schedule, _journal.Versions, now), commands, now);

        if (Plan.Failures == Plan.Failures.WithoutFailedAttempts())
        {
            Error = null;
            HasFailedEarlier = false;
        }

        ReportCrashes(Plan.Failures.Backoff, Plan.Failures.HeldUntil, now);
    }

    /// <summary>Any run would overwrite an unreadable record, so only an operator can start one.</summary>
    public JobDecision Decide(Moment now)
    {
        var isHeldBack = _zoneError is not null || (HasUnreadableRecord && !Plan.Requests.IsPending);
        return isHeldBack ? default : JobRules.Decide(Plan, now);
    }

    /// <summary>Records the plan, so that a later leader catches up if there is none when the job is due.</summary>
    public async Task SaveAsync(long nextRunAt)
    {
        if (HasUnreadableRecord)
        {
            KeepUnreadableRecord();
            return;
        }

        // Another node knows the zone, and continues the stored plan. This one's is only an approximation.
        if (_lacksStoredZone)
        {
            _hasBegun = true;
            return;
        }

        if (Term.Clock.GetTimestamp() >= _saveAgainAt)
        {
            _saveAgainAt = long.MaxValue;
            _journal.MarkUnsaved();
        }

        UpdateJournal();
        await _journal.SaveAsync(nextRunAt);
        if (WriteError is not null)
            _saveAgainAt = Math.Min(_saveAgainAt, Term.Clock.After(SaveRetryInterval));

        OnRecorded();
    }

    /// <summary>Records only what a cancel or a retry must see while the job waits for a slot.</summary>
    public Task SaveBeforeWaitingAsync()
    {
        // A cancel names the runs of partitions by their recorded IDs, so that it spares a key that is added later.
        var isUnnamed = Plan.Current is { Version: not null } run && run.Id != _journal.Plan.Current?.Id;
        var mustSave = isUnnamed || Plan.HasMovedSince(_journal.Plan);
        return mustSave ? SaveAsync(nextRunAt: Term.Clock.GetTimestamp()) : Task.CompletedTask;
    }

    /// <summary>Runs the job and records the result. Returns null if the term ends before the run starts.</summary>
    public async Task<JobResult?> RunAsync(RunReason reason)
    {
        using var turn = await Slot.EnterAsync(Term, _job.Policy.TimeLimit);
        if (turn is null || Slot.IsYielding)
            return null;

        var now = Moment.Of(Term.Clock);
        _result = null;
        _hasUnreadableRecord = false;
        var requestedAt = FindRequestTime();
        Plan = JobRules.Start(Plan, reason, now);
        var run = Plan.Running!;
        UpdateJournal();
        InterruptedRun = _job.Policy.Allows(retries: 1) && !run.IsApart ? run : null;
        var report = await _journal.RecordStartAsync(run, reason, now.Wall, requestedAt);
        OnRecorded();
        var result = await AttemptAsync(run, reason, report);
        Slot.OnReturned();
        await RecordEndAsync(run, result);
        return result;
    }

    /// <summary>Ends an attempt that an exception of the scheduler has left open. A known result is kept.</summary>
    public async Task RecoverAsync(Exception error)
    {
        _journal.MarkUnsaved();
        if (Plan.Running is not { } run)
            return;

        if (!_journal.HasOpenAttempt)
            await _journal.RecordStartAsync(run, RunReason.Repeat, Term.Clock.GetUtcNow());

        await RecordEndAsync(run, _result ?? JobResult.Of(error));
    }

    protected override void OnResult(JobResult result) => _result = WithReturn(result);

    private JobPlan Restore(Commands commands, Moment now) =>
        JobRules.Restore(_history, _job.Schedule, _job.Policy, _position, commands, now);

    /// <summary>In any other zone, a run could be for the wrong date, so none starts.</summary>
    private void CheckKeyZone(KeyListing? listing)
    {
        var zone = listing is { RemovedAt: null } ? listing.TimeZone : null;
        var error = _job.Schedule.InZone(zone) is null
            ? TimeZoneSupport.Detect().ExplainMissing(UntrustedText.Line(zone!))
            : null;
        if (error is not null && error != _zoneError)
            JobLog.KeyZoneUnknown(Term.Logger, Term.Context.Main.Election, Name, error);

        _zoneError = error;
    }

    /// <summary>Returns when the request that the next run serves was made, or null if none waits.</summary>
    private DateTimeOffset? FindRequestTime()
    {
        if (Plan.Requests.Latest is not { } request)
            return null;

        var commands = Term.Context.Commands.For(_job, Key);
        var isStoredRequest = request.Id == RunIds.OfRequest(commands.Request);
        return (isStoredRequest ? commands.RequestMadeAt : null) ?? request.Time;
    }

    private JobResult WithReturn(JobResult result) => result with
    {
        ReturnedAfterCancellation = _attempt!.ReturnedAfterCancellation,
        ReturnedLate = _attempt.ReturnedLate,
    };

    private async Task<JobResult> AttemptAsync(JobRun run, RunReason reason, Func<double, Task> report)
    {
        var isExtraRun = run.Cause == RunCause.Request && Plan.Schedule.IsCron;
        var attempt = _attempt = new JobAttempt(_job, Term, run, report)
        {
            OnCanceled = Slot.OnCanceled,
            ScheduledTime = Plan.LocalTimeOf(run),
            RepeatedOccurrence = isExtraRun ? JobRules.FindLastDue(Plan, run.Time) : null,
        };
        var isRoutine = _job.IsRoutine || (Plan.Schedule.Period is not null && reason != RunReason.Request);
        var call = () => attempt.InvokeAsync(_cancellation);
        return WithReturn(await ExecuteAttemptAsync(attempt.ScheduledTime, run.Attempts, call, isRoutine));
    }

    private async Task RecordEndAsync(JobRun run, JobResult result)
    {
        var now = Moment.Of(Term.Clock);
        _journal.RecordEnd(result);
        _failures?.OnAttemptEnded(run, result);
        Plan = JobRules.End(Plan, result, _job.Policy, now);
        if (result.Outcome != RunOutcome.Stopped && Term.Leadership.IsTrusted)
            InterruptedRun = null;

        if (!run.IsApart)
            ReportResult(result);

        // Only this term knows which occurrences have passed behind the attempt, and it may end with this save.
        Plan = JobRules.Update(Plan, Term.CommandsFor(_job), now);
        var next = JobRules.Decide(Plan, now);
        await SaveAsync(now.ToTimestamp(next.Run is null ? next.WaitUntil : now.After(default), Term.Clock));
        Slot.NotifyRunRecorded(Slot.StartedRuns, _journal);
        ReportEnd(result.JobOutcomeName, result, Plan.Requests.Started, run.Time);
    }

    private void ReportResult(JobResult result)
    {
        Error = result.Outcome == RunOutcome.Failed ? result.Text : null;
        _lastError = Error ?? _lastError;
        HasFailedEarlier = false;
        if (Plan is { Current.State: RunState.Failed, Failures.Backoff.Failures: > 1 and var attempts })
            JobLog.RetriesExhausted(Term.Logger, Term.Context.Main.Election, Name, attempts);
    }

    /// <summary>Whether no other node is known to have had a term since an earlier one of this node.</summary>
    private bool Succeeds(ScheduledJob earlier) =>
        (Term.Leadership.Succession.Previous?.Term ?? 0) <= earlier.Term.Leadership.Token;

    private void KeepUnreadableRecord()
    {
        Plan = Plan with { Closed = [], Notices = [] };
        if (_hasBegun)
            return;

        _hasBegun = true;
        JobLog.RecordUnreadable(Term.Logger, Term.Context.Main.Election, Name, UnreadableRecord.Error);
    }

    private void OnRecorded()
    {
        if (_journal.IsWritten)
            _acknowledged = Plan;

        Slot.OnRecorded(_journal.IsWritten ? _firstTerm : null);
        _failures?.OnSaved();
        _hasBegun = true;
    }

    private void UpdateJournal()
    {
        var now = Term.Clock.GetUtcNow();
        var plan = JobRules.LimitOwed(Plan);
        var closed = plan.Closed;
        Plan = plan with { Closed = [], Notices = [] };
        _failures?.OnClosed(closed, plan);
        var saved = PlanHealth.Save(Plan, _job, now) with { FirstTerm = _firstTerm, Obstacle = _zoneError };
        _journal.Update(saved, closed, now);
        _reporter.Report(closed, plan.Notices, now);
        var request = Plan.Requests.Known;
        var unstarted = closed.Where(run => run.NeedsEntry && run.Run.State != RunState.GivenUp)
            .GroupBy(each => (each.Run.Outcome, IsRequest: each.Run.Id == RunIds.OfRequest(request)));
        foreach (var runs in unstarted)
        {
            var latest = runs.Max(each => each.Run.Time);
            ReportEnd(runs.Key.Outcome, request: runs.Key.IsRequest ? request : 0, scheduledTime: latest);
        }
    }
}
