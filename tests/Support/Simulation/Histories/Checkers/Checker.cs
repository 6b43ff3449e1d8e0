using AspireElection.Stores.Records;

namespace AspireElection.Tests.Histories;

/// <summary>
/// Checks one invariant after each step of a simulated history, and fails the history if the invariant is violated.
/// </summary>
internal abstract class Checker(History history)
{
    protected History History => history;

    protected long Now => history.Time.Now;

    public static Checker[] All(History history) =>
    [
        new AtMostOneLeader(history),
        new TrustWindowEndsBeforeLease(history),
        new TokensIncrease(history),
        new RegisterRejectsStaleWrites(history),
        new LossIsSignaled(history),
        new NoSpuriousStepDown(history),
        new WorkEndsBeforeNextTerm(history),
        new ReleaseWaitsForDrain(history),
        new JobsRunOnlyOnLeader(history),
        new NoLostOrDuplicateJobs(history),
        new JobCompletesOnlyAfterEffect(history),
        new ReleasesOnStepDown(history),
        new HandoverIsImmediate(history),
        new FailoverIsBounded(history),
        new HealthyLeaderKeepsTerm(history),
        new NoRenewalAfterStepDown(history),
        new ResignedLeaderHoldsOff(history),
        new LoopsMakeProgress(history),
        new Converges(history),
    ];

    /// <summary>Called after each step of the simulation.</summary>
    public virtual void Check()
    {
    }

    /// <summary>Called when a node first reports a new leadership.</summary>
    public virtual void OnLeadershipStarted(LeadershipPeriod period)
    {
    }

    /// <summary>Called when a node has stepped down or its process has ended.</summary>
    public virtual void OnLeadershipEnded(LeadershipPeriod period)
    {
    }

    /// <summary>Called when the store grants the lease.</summary>
    public virtual void OnGranted(string candidateId, long token)
    {
    }

    /// <summary>Called when the store executes a release of the lease.</summary>
    public virtual void OnReleased(long token)
    {
    }

    /// <summary>Called before a record server applies a write to the lease record.</summary>
    public virtual void OnLeaseRecordChanging(RecordWrite write, LeaseContent before)
    {
    }

    /// <summary>Called when a node sends a request to the store.</summary>
    public virtual void OnRequestSent(int node, string operation)
    {
    }

    /// <summary>Called when the store executes a request.</summary>
    public virtual void OnRequestServed(int node, string operation)
    {
    }

    /// <summary>Called when a run of leader work starts.</summary>
    public virtual void OnWorkStarted(WorkRun run)
    {
    }

    /// <summary>Called when the store accepts a write to the ledger.</summary>
    public virtual void OnLedgerWrite(Term term, string key, string value)
    {
    }

    /// <summary>Called when the store loses its ledger.</summary>
    public virtual void OnLedgerLost()
    {
    }

    /// <summary>
    /// Describes a liveness condition that is not yet met and keeps the history running after the last fault, or
    /// returns null if there is none.
    /// </summary>
    public virtual string? PendingCondition() => null;

    /// <summary>Called when the simulated history ends.</summary>
    public virtual void Finish()
    {
    }

    protected void Fail(string message) => history.Fail(GetType().Name, message);
}
