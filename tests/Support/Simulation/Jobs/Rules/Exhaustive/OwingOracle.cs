using AspireElection.Jobs;
using static AspireElection.Tests.Jobs.Rules.Exhaustive.RuleViolationException;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>The oracle of a job that runs every occurrence. <see cref="RunFacts.MustRun"/> means owed.</summary>
internal sealed record OwingOracle(bool Repeats) : JobOracle
{
    /// <summary>Whether an operator has asked for a run, which may then start in a pause or out of order.</summary>
    private bool WasAsked { get; init; }

    private bool HasEarlierReleaseLed { get; init; }

    public override OwingOracle OnDue(DateTimeOffset time, bool isBehindOwnRun) =>
        this with { Runs = Runs.Add(new(time, IsOccurrence: true) { MustRun = true }) };

    public override OwingOracle OnPaused(bool isPaused) => this with { IsPaused = isPaused };

    public override OwingOracle OnRequested(DateTimeOffset now) =>
        this with { WasAsked = true, Runs = Runs.Add(new(now, IsOccurrence: false)) };

    public override OwingOracle OnRetryRequested(DateTimeOffset time, bool isAccepted, JobState stored)
    {
        var isListed = stored.UnfinishedRuns.Any(run => run.ScheduledTime == time);
        Require(isAccepted || !isListed, "a retry of {0:T} was refused, although it is listed", time);
        return isAccepted ? this with { WasAsked = true } : this;
    }

    public override OwingOracle OnCanceled(DateTimeOffset now, bool isAccepted, JobState stored) => isAccepted
        ? this with { Runs = Runs.Map(run => run with { IsCanceled = !IsPaused, MustRun = false }) }
        : this;

    public override OwingOracle OnEarlierReleaseLed() => this with
    {
        HasLostWrites = true,
        HasEarlierReleaseLed = true,
        Runs = Runs.Map(run => run with
        {
            MustRun = false,
            IsSuccessRecorded = run.IsSuccessRecorded && !HasLostWrites,
        }),
    };

    public override OwingOracle OnWritesLost() => this with { HasLostWrites = true };

    public override OwingOracle OnStarted(DateTimeOffset time, int attempt, DateTimeOffset now)
    {
        var run = Runs.FirstOrDefault(run => run.Time == time);
        Require(run is not null, "{0:T} never came due", time);
        Require(!run!.IsSuccessRecorded, "{0:T} started again after its success", time);
        if (!WasAsked)
        {
            Require(!IsPaused, "a paused job started unasked");
            Require(!run.IsCanceled || HasEarlierReleaseLed, "the canceled run of {0:T} started unasked", time);
            Require(Repeats || run.Attempts == 0 || HasLostWrites, "{0:T} was repeated without retries", time);
            var isOldest = !Runs.Any(older => older is { MustRun: true, Attempts: 0 } && older.Time < time);
            Require(isOldest, "{0:T} started before an older owed occurrence", time);
        }

        return Change(time, run => run with { Attempts = run.Attempts + 1, IsCanceled = false });
    }

    public override OwingOracle OnEnded(DateTimeOffset time, RunOutcome? outcome, bool isRecorded) =>
        Change(time, run => run with
        {
            HasSucceeded = run.HasSucceeded || outcome == RunOutcome.Done,
            IsSuccessRecorded = outcome == RunOutcome.Done && isRecorded,
            MustRun = run.MustRun && Repeats && outcome != RunOutcome.Done,
        });

    public override void CheckSettled(JobState stored, bool isOccurrenceNear)
    {
        Require(stored.Status != LeaderJobStatus.Running, "an idle job is shown as running");
        Require(stored.OwedCount == 0 || isOccurrenceNear, "an idle job owes a run");
        var listed = stored.UnfinishedRuns.Select(run => run.ScheduledTime).ToList();
        var occurrences = Runs.Where(run => run.IsOccurrence).ToList();
        var hasUnknownTime = listed.Except(occurrences.Select(run => (DateTimeOffset?)run.Time)).Any();
        Require(!hasUnknownTime || HasEarlierReleaseLed, "a listed time never came due");
        foreach (var run in occurrences)
        {
            var isListed = listed.Contains(run.Time);
            var mayWait = isOccurrenceNear && occurrences.Exists(other => other is { Attempts: > 0 });
            Require(!run.MustRun || mayWait, "the owed run of {0:T} did not succeed", run.Time);
            Require(run.HasSucceeded || isListed || mayWait, "{0:T} is neither done nor listed", run.Time);
            Require(!(run.IsSuccessRecorded && isListed), "{0:T} is listed after its success", run.Time);
        }
    }

    private OwingOracle Change(DateTimeOffset time, Func<RunFacts, RunFacts> change) =>
        this with { Runs = Runs.Map(run => run.Time == time ? change(run) : run) };
}
