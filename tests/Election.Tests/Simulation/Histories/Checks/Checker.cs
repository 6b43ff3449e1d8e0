namespace AspireElection.Tests.Simulation.Histories;

/// <summary>Checks one invariant after each step of a history, and fails the history if it is violated.</summary>
internal abstract class Checker(History history)
{
    protected History History => history;

    protected long Now => history.Time.Now;

    public static Checker[] All(History history) =>
    [
        new OneLeader(history),
        new TrustEndsBeforeTheLease(history),
        new TokensGrow(history),
        new RegisterNeverGoesBack(history),
        new LossIsTold(history),
        new EndsForAReason(history),
        new WorkEndsBeforeTheNextTerm(history),
        new DrainIsGranted(history),
        new JobsRunUnderTrust(history),
        new JobsNeitherLostNorDoubled(history),
        new DoneMeansDone(history),
        new GivesBack(history),
        new HandsOverAtOnce(history),
        new TakesOverInTime(history),
        new KeepsItsTerm(history),
        new AsksNothingAfterTheEnd(history),
        new ResignedStandsBack(history),
        new LoopsTurn(history),
        new Settles(history),
    ];

    /// <summary>Called after each step.</summary>
    public virtual void Look()
    {
    }

    /// <summary>Called when a node first reports a new leadership.</summary>
    public virtual void Began(Reign reign)
    {
    }

    /// <summary>Called when a node has stepped down or its process has ended.</summary>
    public virtual void Ended(Reign reign)
    {
    }

    /// <summary>Called when the store grants the lease.</summary>
    public virtual void Granted(string who, long token)
    {
    }

    /// <summary>Called when the store executes a release of the lease.</summary>
    public virtual void Released(long token)
    {
    }

    /// <summary>Called when a node sends a request.</summary>
    public virtual void Sent(int node, string what)
    {
    }

    /// <summary>Called when the store executes a request.</summary>
    public virtual void Served(int node, string what)
    {
    }

    /// <summary>Called when a run of leader work starts.</summary>
    public virtual void Started(WorkRun run)
    {
    }

    /// <summary>Called when the store accepts a write to the ledger.</summary>
    public virtual void Recorded(Term term, string key, string value)
    {
    }

    /// <summary>Called when the store loses its ledger.</summary>
    public virtual void Forgot()
    {
    }

    /// <summary>
    /// Describes a liveness condition that is not yet met and keeps the history running after the last fault, or
    /// returns null if there is none.
    /// </summary>
    public virtual string? Outstanding() => null;

    /// <summary>Called when the history ends.</summary>
    public virtual void Finish()
    {
    }

    protected void Fail(string message) => history.Fail(GetType().Name, message);
}
