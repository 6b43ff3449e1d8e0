using AspireElection.Jobs;
using static AspireElection.Tests.Jobs.Rules.Exhaustive.RuleViolationException;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>The oracle of a job whose later occurrence replaces an earlier one.</summary>
internal sealed record RunOracle(bool Repeats, JobSchedule Schedule) : JobOracle
{
    /// <summary>The number of pauses that a resume carries.</summary>
    private const int KnownPauses = 3;

    private Demand Request { get; init; }

    private int Pauses { get; init; }

    private int Crashes { get; init; }

    /// <summary>Whether the history has runs without a time, so that an extra run can pass for an occurrence.</summary>
    private bool HasEarlierReleaseLed { get; init; }

    private bool HasLastTermLostWrites { get; init; }

    private DateTimeOffset? CanceledAt { get; init; }

    private ValueList<string> CanceledVersions { get; init; } = ValueList<string>.Empty;

    /// <summary>Versions whose run the store still showed when the queued version after them was canceled.</summary>
    private ValueList<string> AlsoNamedVersions { get; init; } = ValueList<string>.Empty;

    private ValueList<string> SucceededVersions { get; init; } = ValueList<string>.Empty;

    /// <summary>The version that the last leader has planned.</summary>
    private string? Version { get; init; }

    private bool MustRunVersion { get; init; }

    /// <summary>Whether a requested run of a version that has succeeded before is still unfinished.</summary>
    private bool MayRepeatVersion { get; init; }

    /// <summary>Whether anything is certain to start if no operator intervenes.</summary>
    public bool HasOpenRun =>
        Request == Demand.MustRun || MustRunVersion || Runs.Any(run => run.MustRun || run.Retry == Demand.MustRun);

    public override bool HasSucceeded(string version) => SucceededVersions.Contains(version);

    public override RunOracle OnDue(DateTimeOffset time, bool isBehindOwnRun) => this with
    {
        Runs = Runs.Map(run => run with { MustRun = false }).Add(new(time, IsOccurrence: true)
        {
            CameDueInPause = IsPaused,
            IsOptional = isBehindOwnRun && IsFrequent(time),
            MustRun = !IsPaused && Schedule.StartWindow is null,
        }),
    };

    public override RunOracle OnMayBeReplaced() =>
        this with { Runs = Runs.Map(run => run with { MustRun = false }) };

    public override RunOracle OnPaused(bool isPaused) => this with
    {
        IsPaused = isPaused,
        Pauses = Pauses + (isPaused ? 1 : 0),
        // The timing of an automatic retry is the subject of JobContract.
        Runs = Runs.Map(run => run with { MustRun = run.MustRun && !run.HasFailed }),
    };

    public override RunOracle OnRequested(DateTimeOffset now) =>
        this with { Request = Demand.MustRun, Runs = Version is null ? Runs.Add(new(now, IsOccurrence: false)) : Runs };

    public override RunOracle OnRetryRequested(DateTimeOffset time, bool isAccepted, JobState stored)
    {
        var isListed = stored.UnfinishedRuns.Any(run => run.ScheduledTime == time);
        Require(isAccepted || !isListed, "a retry of {0:T} was refused, although it is listed", time);
        if (!isAccepted)
            return this;

        return Change(time, run => run with
        {
            Retry = isListed && !run.HasSucceeded ? Demand.MustRun : Demand.MayRunAgain,
        });
    }

    public override RunOracle OnCanceled(DateTimeOffset now, bool isAccepted, JobState stored)
    {
        Require(isAccepted || !HasOpenRun, "a cancel found nothing, although a run is open");
        var shown = stored.View.Record.State?.Plan?.Current?.Version;
        var seen = HasLastTermLostWrites ? shown : Version;
        var isVersionOpen = seen is not null && !SucceededVersions.Contains(seen);
        return this with
        {
            CanceledAt = now,
            AlsoNamedVersions = shown is null || shown == seen ? AlsoNamedVersions : AlsoNamedVersions.Add(shown),
            Request = Demand.None,
            MustRunVersion = false,
            MayRepeatVersion = false,
            CanceledVersions = isVersionOpen ? CanceledVersions.Add(seen!) : CanceledVersions,
            Runs = Runs.Map(run => run with { IsCanceled = true, MustRun = false, Retry = Demand.None }),
        };
    }

    public override RunOracle OnTermStarted(JobSchedule schedule, bool isEdited, DateTimeOffset now)
    {
        var isSettled = SucceededVersions.Contains(schedule.Version) || CanceledVersions.Contains(schedule.Version);
        isSettled |= AlsoNamedVersions.Contains(schedule.Version);
        var next = this with
        {
            Schedule = schedule,
            Version = schedule.Version,
            HasLastTermLostWrites = false,
            MustRunVersion = schedule.Version is not null && !isSettled && !HasLostWrites,
        };
        return isEdited ? next.OnEdited(now) : next;
    }

    /// <summary>
    /// An earlier release skips everything that was due before the end of a pause. It also drops what only the plan
    /// shows of a retry, which then runs again.
    /// </summary>
    public override RunOracle OnEarlierReleaseLed()
    {
        var mayHaveOnlyPlan = HasLostWrites || Crashes > 0;
        return this with
        {
            HasLostWrites = true,
            HasEarlierReleaseLed = true,
            Runs = Runs.Map(run => run with
            {
                IsOptional = run.IsOptional || Pauses > 0,
                MustRun = run.MustRun && Pauses == 0,
                MayBeUnknown = run.MayBeUnknown || HasLostWrites,
                IsSuccessRecorded = run.IsSuccessRecorded && !HasLostWrites,
                Retry = mayHaveOnlyPlan && (run.WasAsked || run.Retry != Demand.None) ? Demand.MayRunAgain : run.Retry,
            }),
        };
    }

    public override RunOracle OnWritesLost() =>
        this with { HasLostWrites = true, HasLastTermLostWrites = true, MustRunVersion = false };

    public override RunOracle OnStarted(DateTimeOffset time, int attempt, DateTimeOffset now)
    {
        var run = Runs.FirstOrDefault(run => run.Time == time);
        var isRetry = run is { Retry: not Demand.None };
        var isAsked = isRetry || Request != Demand.None;
        Require(isAsked || !IsPaused, "a paused job started unasked");
        if (Version is not null)
            return OnVersionStarted(isAsked);

        Require(run is not null || Schedule.Period is not null, "{0:T} never came due", time);
        Require(run is not null || isAsked || !(time < CanceledAt), "the canceled run of {0:T} started", time);
        var next = run is null ? this with { Runs = Runs.Add(run = new(time, IsOccurrence: false)) } : this;
        Require(!run.IsSuccessRecorded, "{0:T} started again after its success", time);
        var isCounted = !HasLostWrites && !run.MayBeUnknown;
        Require(!isCounted || attempt == run.Attempts + 1, "an attempt has the wrong number {0}", attempt);
        var isReplaced = IsReplaced(run);
        Require(isRetry || !isReplaced, "{0:T} started without a retry, although it was replaced", time);
        var isPassed = run.IsOccurrence && ListLater(run).Any(later => later.IsSkipped);
        Require(isRetry || !isPassed, "{0:T} started without a retry, although a paused one has passed it", time);
        if (!isAsked)
            CheckAutomaticStart(run, now);

        var isAmbiguous = !isReplaced && (Request != Demand.None || run.Retry == Demand.MayRunAgain || !IsPaused);
        var retry = isAmbiguous ? Demand.MayRunAgain : Demand.MayRun;
        next = next.Change(time, run => run with
        {
            Attempts = run.Attempts + 1,
            IsCanceled = false,
            WasAsked = run.WasAsked || isAsked,
            MustRun = false,
            Retry = isRetry ? retry : Demand.None,
        });
        var servesRequest = Request != Demand.None && !isReplaced;
        return servesRequest ? next with { Request = Demand.MayRun } : next;
    }

    public override RunOracle OnEnded(DateTimeOffset time, RunOutcome? outcome, bool isRecorded)
    {
        var isInterrupted = outcome is null or RunOutcome.Stopped;
        var hasSucceeded = outcome == RunOutcome.Done;
        var crashes = Crashes + (outcome is null || !isRecorded ? 1 : 0);
        var repeats = Repeats && isRecorded && crashes < 3;
        var runsAgain = repeats && (isInterrupted || outcome == RunOutcome.Failed) && !IsPaused;
        var next = Change(time, run => run with
        {
            HasSucceeded = run.HasSucceeded || hasSucceeded,
            IsSuccessRecorded = hasSucceeded && isRecorded,
            HasFailed = outcome == RunOutcome.Failed,
            MayBeUnknown = run.MayBeUnknown || (run.CameDueInPause && !isRecorded),
            MustRun = runsAgain && !run.HasSucceeded && IsLatest(run) && !MayBeListedByMistake(run) &&
                Schedule is { StartWindow: null, Period: null },
            Retry = hasSucceeded && run.Retry == Demand.MustRun ? Demand.MayRun : After(run.Retry),
        });
        var isVersionDone = Version is not null && hasSucceeded && isRecorded;
        var isRepeated = Repeats && (outcome == RunOutcome.Failed || isInterrupted);
        return next with
        {
            Crashes = crashes,
            MayRepeatVersion = Version is not null && (isRepeated || !isRecorded) && !isVersionDone,
            Request = After(Request),
            SucceededVersions = isVersionDone ? SucceededVersions.Add(Version!) : SucceededVersions,
        };

        Demand After(Demand demand)
        {
            if (demand != Demand.MayRun || !isRecorded)
                return demand;

            if (!isInterrupted || !Repeats)
                return Demand.None;

            return repeats && !HasLostWrites ? Demand.MustRun : Demand.MayRun;
        }
    }

    public override void CheckSettled(JobState stored, bool isOccurrenceNear)
    {
        Require(Request != Demand.MustRun, "a request was not served");
        Require(!MustRunVersion, "the version {0} did not run", Version);
        Require(stored.Status != LeaderJobStatus.Running, "an idle job is shown as running");
        var listed = stored.UnfinishedRuns.Select(run => run.ScheduledTime).ToList();
        Require(listed.Distinct().Count() == listed.Count, "a time is listed twice");
        var occurrences = Runs.Where(run => run.IsOccurrence).Select(run => (DateTimeOffset?)run.Time);
        Require(!listed.Except(occurrences).Any() || HasEarlierReleaseLed, "a listed time never came due");
        foreach (var run in Runs)
        {
            var isListed = listed.Contains(run.Time);
            Require(!run.MustRun || isOccurrenceNear, "the open run of {0:T} did not start", run.Time);
            Require(run.Retry != Demand.MustRun, "the retry of {0:T} did not start", run.Time);
            var mayBeOpen = isOccurrenceNear && run.Attempts > 0 && IsLatest(run);
            var isAccounted = run.HasSucceeded || isListed || mayBeOpen;
            Require(!run.NeedsAccount || isAccounted, "{0:T} is neither done nor listed", run.Time);
            Require(!(run.IsSuccessRecorded && isListed), "{0:T} is listed after its success", run.Time);
            var isOwed = run is { IsSkipped: true, MayBeUnknown: false, IsOptional: false } && !IsFrequent(run.Time);
            Require(isListed || !isOwed, "{0:T} came due during a pause, and is not listed", run.Time);
        }
    }

    /// <summary>Whether a later occurrence has come due outside a pause.</summary>
    private bool IsReplaced(RunFacts run) =>
        run.IsOccurrence && ListLater(run).Any(later => later.NeedsAccount);

    /// <summary>An occurrence that misses its window or a resume does not replace a requested run.</summary>
    private IEnumerable<RunFacts> ListLater(RunFacts run)
    {
        var isExempt = run.WasAsked && (Schedule.StartWindow is not null || Pauses > 0);
        var later = Runs.Where(other => other is { IsOccurrence: true, MayBeUnknown: false } && other.Time > run.Time);
        return run.MayBeUnknown ? [] : later.Where(other => !isExempt || other is { Attempts: > 0, WasAsked: false });
    }

    /// <summary>An extra run may have passed for the occurrence, whose retry then gets only one attempt.</summary>
    private bool MayBeListedByMistake(RunFacts run) => HasEarlierReleaseLed && run.CameDueInPause;

    private bool IsFrequent(DateTimeOffset time) => Schedule.NextAfter(time) - time < TimeSpan.FromHours(1);

    private bool IsLatest(RunFacts run) => !Runs.Any(later => later.IsOccurrence && later.Time > run.Time);

    private void CheckAutomaticStart(RunFacts run, DateTimeOffset now)
    {
        var time = run.Time;
        var isPassed = ListLater(run).Any(later => later.NeedsAccount || !run.WasAsked);
        // The record has only the last pause, so an incomplete save can lose the effect of the one before it.
        if (run.IsSkipped && Pauses > (HasLostWrites ? 1 : KnownPauses))
            return;

        Require(!run.IsCanceled, "the canceled run of {0:T} started unasked", time);
        Require(!run.IsSkipped, "{0:T} started, although it came due during a pause", time);
        Require(!isPassed, "{0:T} started unasked after a later occurrence", time);
        var isFirst = run.Attempts == 0 || HasLostWrites || run.MayBeUnknown;
        Require(Repeats || isFirst, "{0:T} was repeated without retries", time);
        Require(run.WasAsked || !(now - time > Schedule.StartWindow), "{0:T} started after its window", time);
    }

    private RunOracle OnVersionStarted(bool isAsked)
    {
        Require(isAsked || !CanceledVersions.Contains(Version), "the canceled version {0} started unasked", Version);
        var isDone = SucceededVersions.Contains(Version) && !MayRepeatVersion;
        Require(isAsked || !isDone, "the version {0} ran again unasked", Version);
        return this with
        {
            MustRunVersion = false,
            Request = isAsked ? Demand.MayRun : Demand.None,
            CanceledVersions = isAsked ? ValueList<string>.Empty : CanceledVersions,
            AlsoNamedVersions = isAsked ? ValueList<string>.Empty : AlsoNamedVersions,
        };
    }

    /// <summary>The new schedule may catch up once, in the place of what the previous one had due.</summary>
    private RunOracle OnEdited(DateTimeOffset now)
    {
        var latest = Schedule.NextAfter(now.AddHours(-1))!.Value;
        var next = OnMayBeReplaced();
        return Runs.Any(run => run.Time == latest)
            ? next.Change(latest, run => run with { MayBeUnknown = true, IsCanceled = false, CameDueInPause = false })
            : next with { Runs = next.Runs.Add(new(latest, IsOccurrence: true) { MayBeUnknown = true }) };
    }

    private RunOracle Change(DateTimeOffset time, Func<RunFacts, RunFacts> change) =>
        this with { Runs = Runs.Map(run => run.Time == time ? change(run) : run) };
}
