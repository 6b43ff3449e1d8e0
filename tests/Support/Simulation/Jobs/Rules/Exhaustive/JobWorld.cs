using AspireElection.Jobs;
using static AspireElection.Tests.Jobs.Rules.Exhaustive.RuleViolationException;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>One state of the search: the time, the store, the leader if there is one, and the oracle.</summary>
internal sealed record JobWorld(Scenario Scenario, DateTimeOffset Time, JobOracle Oracle)
{
    private const int MaxStepsToSettle = 50;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly DateTimeOffset Origin = new(2026, 3, 3, 0, 40, 30, TimeSpan.Zero);

    private JobSchedule Schedule { get; init; } = Scenario.Schedule;

    private StoredJob Stored { get; init; } = StoredJob.Empty;

    private Commands Commands { get; init; }

    private long LastId { get; init; }

    private long Terms { get; init; }

    private JobTerm? Leader { get; init; }

    private SlotState Slot { get; init; }

    /// <summary>Whether no further term follows, so that the record need not be converted to text.</summary>
    private bool IsSettling { get; init; }

    private Moment Now => new(Time, Time - Origin);

    private bool IsRunning => Leader?.Attempt is not null;

    private ObservedJob Observed =>
        new(Stored.State.View.Record, Commands) { IsAttended = Leader is not null, LeaderVersion = Schedule.Version };

    private ResultOracle Results { get; init; } = new();

    public static JobWorld Create(Scenario scenario) =>
        new JobWorld(scenario, Origin, JobOracle.Create(scenario)).Lead(scenario.Schedule, null);

    /// <summary>Returns the next state, or null if the event is impossible in this one.</summary>
    /// <param name="happening">The event.</param>
    /// <param name="crashes">Receives the states in which the leader has crashed during one of its saves.</param>
    public JobWorld? Apply(JobEvent happening, List<JobWorld>? crashes = null) => happening switch
    {
        JobEvent.ShortTime => Wait(Time + Scenario.ShortTime).React(crashes),
        JobEvent.NextOccurrence when NextOccurrence() is { } next => Wait(next + Second).React(crashes),
        // An earlier release distinguishes a retry from the next run only by the time of its start.
        JobEvent.Success when Leader?.Attempt?.IsApart == true =>
            Wait(Time + Second).End(RunOutcome.Done, crashes).React(crashes),
        JobEvent.Success when IsRunning => End(RunOutcome.Done, crashes).React(crashes),
        JobEvent.Failure when IsRunning => End(RunOutcome.Failed, crashes).React(crashes),
        JobEvent.Handover when IsRunning => End(RunOutcome.Stopped, crashes) with { Leader = null },
        JobEvent.Handover when Leader is not null => this with { Leader = null },
        JobEvent.Crash when IsRunning =>
            Crash(Oracle.OnEnded(Leader!.Attempt!.Time, null, isRecorded: true)) with { Results = ResultsAfter(null) },
        JobEvent.Lead when Leader is null => Lead(Schedule, crashes),
        JobEvent.LeadWithOtherSchedule when Leader is null && Scenario.Other is { } other =>
            Lead(Schedule == other ? Scenario.Schedule : other, crashes),
        JobEvent.LeadAfterEarlierRelease when Leader is null =>
            (this with { Stored = Stored.WithoutNewFields(), Oracle = Oracle.OnEarlierReleaseLed() })
            .Lead(Schedule, crashes),
        JobEvent.PauseOrResume => SetPaused(!Oracle.IsPaused).React(crashes),
        JobEvent.Request => Wait(Time + Second).Request().React(crashes),
        JobEvent.RetryLatest => Retry(^1)?.React(crashes),
        JobEvent.RetryPrevious => Retry(^2)?.React(crashes),
        JobEvent.Cancel => Cancel(crashes).React(crashes),
        JobEvent.FillOrFreeSlots =>
            (this with { Slot = Slot == SlotState.Free ? SlotState.Full : SlotState.Free }).React(crashes),
        _ => null,
    };

    /// <summary>Resumes the job, lets all attempts succeed, and checks that nothing is open or unrecorded.</summary>
    public void Settle()
    {
        CheckReaders();
        var world = Oracle.IsPaused ? SetPaused(false) : this;
        world = world with { Slot = SlotState.Free, IsSettling = true };
        world = world.Leader is null ? world.Lead(Schedule, null) : world.React(null);
        var next = NextOccurrence() ?? DateTimeOffset.MaxValue;
        for (var step = 0; step < MaxStepsToSettle; step++)
        {
            if (world.IsRunning)
            {
                world = world.End(RunOutcome.Done, null).React(null);
            }
            else if (world.Leader!.Decide(world.Now).WaitUntil is { } due && due.Wall < next)
            {
                world = world.Wait(due.Wall).React(null);
            }
            else
            {
                var isOccurrenceNear = next - world.Time <= Scenario.ShortTime;
                world.Oracle.CheckSettled(world.Leader.State, isOccurrenceNear);
                return;
            }
        }

        Require(false, "the job does not come to rest");
    }

    private void CheckReaders()
    {
        // A wait or the health check can learn of an owed run, which these oracles do not follow.
        if (Oracle.HasLostWrites || Schedule.OwesOccurrences)
            return;

        if (Schedule.Version is { } version)
        {
            Require(Observed.HasSucceeded(Schedule) == Oracle.HasSucceeded(version), "a wait misreads a version");
            return;
        }

        Results.CheckWaits(Observed, Schedule);
        if (Leader is not null)
            Results.CheckHealth(Leader.State);
    }

    private ResultOracle ResultsAfter(RunOutcome? outcome) =>
        Leader!.Attempt!.IsApart ? Results : Results.OnEnded(outcome);

    private DateTimeOffset? NextOccurrence() => Schedule switch
    {
        { Expression: not null } => Schedule.NextAfter(Time),
        { Period: { } period } => Time + period,
        _ => null,
    };

    private JobWorld Wait(DateTimeOffset until)
    {
        var oracle = Schedule.Period is null ? Oracle : Oracle.OnMayBeReplaced();
        var time = Schedule.Expression is null ? null : Schedule.NextAfter(Time);
        for (; time <= until; time = Schedule.NextAfter(time.Value))
            oracle = oracle.OnDue(time.Value, isBehindOwnRun: IsRunning);
        return this with { Time = until, Oracle = oracle };
    }

    private JobWorld Lead(JobSchedule schedule, List<JobWorld>? crashes)
    {
        var isEdited = Terms > 0 && schedule.Expression is not null && Stored.State.Schedule != schedule.ToString();
        var world = this with
        {
            Schedule = schedule,
            Terms = Terms + 1,
            Slot = Slot == SlotState.Free || isEdited ? SlotState.Free : SlotState.Full,
            Oracle = Oracle.OnTermStarted(schedule, isEdited, Time),
            Leader = JobTerm.Begin(Stored, schedule, Scenario.Policy, Commands, Terms + 1, Now),
        };
        // A schedule that the store never receives has not been planned, so the oracle does not follow such a crash.
        return world.React(isEdited ? null : crashes);
    }

    private JobWorld Crash(JobOracle oracle) => this with { Leader = null, Oracle = oracle };

    /// <summary>One turn of the scheduler's loop.</summary>
    private JobWorld React(List<JobWorld>? crashes)
    {
        if (Leader is null || IsRunning || Slot == SlotState.Awaited)
            return this;

        var leader = Leader.Update(Commands, Now);
        if (leader.Decide(Now).Run is not { } reason)
            return Save(leader, crashes, _ => Oracle);

        if (Slot == SlotState.Full)
        {
            var waiting = this with { Leader = leader, Slot = SlotState.Awaited };
            return leader.HasMoved ? waiting.Save(leader, crashes, _ => Oracle) : waiting;
        }

        leader = leader.Start(reason, Now);
        var attempt = leader.Attempt!;
        var started = this with { Oracle = Oracle.OnStarted(attempt.Time, attempt.Attempts, Time) };
        if (!attempt.IsApart)
            started = started with { Results = Results.OnStarted() };

        // A run begins even if its start cannot be written.
        return started.Save(leader, crashes, _ => started.Oracle.OnEnded(attempt.Time, null, isRecorded: false));
    }

    private JobWorld End(RunOutcome outcome, List<JobWorld>? crashes)
    {
        var time = Leader!.Attempt!.Time;
        var ended = this with { Oracle = Oracle.OnEnded(time, outcome, isRecorded: true) };
        ended = ended with { Results = ResultsAfter(outcome) };
        ended = ended.Save(Leader.End(outcome, Commands, Now), crashes, written =>
        {
            var showsResult = written.Contains(StoredJob.StateKey) || written.Contains(StoredJob.RunsKey);
            return Oracle.OnEnded(time, outcome, isRecorded: outcome == RunOutcome.Done && showsResult);
        });
        if (Leader.Attempt.Cause == RunCause.Retry && outcome != RunOutcome.Canceled)
        {
            var before = Leader.State;
            var after = WithoutHeldCancel(ended.Leader!, outcome).State;
            Require(
                (before.View.Outcomes.StoredVerdict, before.LastSuccess, before.LastError) ==
                (after.View.Outcomes.StoredVerdict, after.LastSuccess, after.LastError),
                "the retry of an earlier occurrence has changed the job's health");
        }

        return ended;
    }

    /// <summary>
    /// A resume applies a cancel to the occurrence that the pause has held back, which ends the job's failure. If that
    /// happens when a retry ends, the retry's own effect is what it would have been in the pause.
    /// </summary>
    private JobTerm WithoutHeldCancel(JobTerm ended, RunOutcome outcome)
    {
        var control = Leader!.Plan.Control;
        var isResumed = control.IsPaused && !Commands.IsPaused;
        return isResumed && Commands.Cancel is not null
            ? Leader.End(outcome, Commands with { Pause = control.Pause }, Now)
            : ended;
    }

    /// <summary>Writes what has changed, and adds a crash for each incomplete subset of those writes.</summary>
    private JobWorld Save(JobTerm leader, List<JobWorld>? crashes, Func<List<string>, JobOracle> afterCrash)
    {
        if (IsSettling || leader.IsSaved)
            return this with { Leader = leader };

        var changes = Stored.FindChanges(leader.GetEntries());
        var allWritten = (1 << changes.Count) - 1;
        for (var subset = 0; crashes is not null && subset < allWritten; subset++)
        {
            var written = changes.Where((_, index) => (subset & (1 << index)) != 0).ToList();
            var oracle = afterCrash(written.ConvertAll(entry => entry.Key)).OnWritesLost();
            crashes.Add(Crash(oracle) with { Stored = Stored.Write(written) });
        }

        return this with { Leader = leader.OnSaved(), Stored = changes.Count == 0 ? Stored : Stored.Write(changes) };
    }

    private JobWorld SetPaused(bool isPaused) => this with
    {
        LastId = LastId + 1,
        Commands = Commands with { Pause = PauseCommand.After(Commands.Pause, isPaused, Time, LastId + 1) },
        Oracle = Oracle.OnPaused(isPaused),
    };

    private JobWorld Request() => this with
    {
        LastId = LastId + 1,
        Commands = Commands with { Request = LastId + 1, RequestApplies = true, RequestedAt = Time },
        Oracle = Oracle.OnRequested(Time),
        Results = Results.OnRequested(),
    };

    private JobWorld? Retry(Index position)
    {
        var occurrences = Oracle.Runs.Where(run => run.IsOccurrence).ToList();
        if (occurrences.Count < position.Value)
            return null;

        var time = occurrences[position].Time;
        var isAccepted = Observed.CanRetry(Schedule, time, Time);
        var oracle = Oracle.OnRetryRequested(time, isAccepted, Stored.State);
        if (!isAccepted)
            return null;

        var retry = new RunRequest(LastId + 1, null) { At = time };
        var earlier = Commands.Retries?.Requests.Where(other => Observed.Awaits(other, Time)) ?? [];
        var queue = new ValueList<RunRequest>(earlier.Where(other => other.At != time).Append(retry));
        var commands = Commands with { Retries = new(retry.Id, queue) };
        return this with { LastId = retry.Id, Commands = commands, Oracle = oracle };
    }

    private JobWorld Cancel(List<JobWorld>? crashes)
    {
        var runs = RunRequest.Describe(ObservedJob.FindCancelable([Observed], Time));
        var cancel = runs.Length == 0 ? null : new CancelCommand(LastId + 1, runs, "") { At = Time };
        var world = this with { Oracle = Oracle.OnCanceled(Time, isAccepted: cancel is not null, Stored.State) };
        Require(!IsRunning || cancel?.Covers(Leader!.Attempt!.Id) == true, "a cancel has missed the running attempt");
        if (cancel is null)
            return this;

        world = world with { LastId = LastId + 1, Commands = Commands with { Cancel = cancel } };
        world = world with { Results = Results.OnCanceled() };
        return IsRunning ? world.End(RunOutcome.Canceled, crashes) : world;
    }

    private enum SlotState
    {
        Free,
        Full,

        /// <summary>The scheduler waits for a slot, and notices nothing else.</summary>
        Awaited,
    }
}
