using System.Globalization;

namespace AspireElection.Tests.Histories;

/// <summary>
/// The kind of store that a history simulates. The client code is the library's; only the server is simulated.
/// </summary>
internal enum StoreKind
{
    /// <summary>Redis: a lease with an expiry.</summary>
    Lease,

    /// <summary>PostgreSQL: locks held by a session that the server ends after an idle timeout.</summary>
    Session,

    /// <summary>The file store: lease files in a shared folder.</summary>
    Folder,

    /// <summary>etcd: keys with leases, ordered by creation.</summary>
    Queue,

    /// <summary>A record store: compare-and-swap, which clients poll.</summary>
    Records,
}

/// <summary>How the leader's work reacts to cancellation.</summary>
internal enum WorkStyle
{
    StopsImmediately,
    DrainsSlowly,
    IgnoresCancellation,
    Throws,
}

/// <summary>The configuration of one node in a simulated history.</summary>
/// <param name="Priority">The node's initial election priority.</param>
/// <param name="Rate">The rate of the node's clocks relative to true time.</param>
/// <param name="Origin">The initial value of the node's boot clock, in ticks.</param>
/// <param name="WallOffset">The offset of the node's wall clock, in ticks.</param>
/// <param name="StartsAt">When the node starts. Negative if no start is scheduled.</param>
/// <param name="Work">How the node's leader work reacts to cancellation.</param>
internal sealed record NodePlan(int Priority, double Rate, long Origin, long WallOffset, long StartsAt, WorkStyle Work);

/// <summary>All parameters of a simulated history that are fixed before it starts.</summary>
internal sealed record Plan(
    ulong Seed,
    StoreKind Kind,
    WorldMutant Mutant,
    TimeSpan LeaseDuration,
    TimeSpan? Margin,
    TimeSpan DrainLimit,
    double ServerRate,
    long BaseLatency,
    bool Shuffled,
    bool WallClocksAgree,
    IReadOnlyList<NodePlan> Nodes,
    IReadOnlyList<Fault> Faults,
    long FaultsEndAt)
{
    /// <summary>Whether the store client never times out a renewal, so that the candidate has to time it out.</summary>
    public bool StoreHasNoTimeouts { get; init; }

    /// <summary>Whether every node sets <see cref="ElectionOptions.FailoverOnDisconnect"/> to true.</summary>
    public bool FailsOverOnDisconnect { get; init; }

    /// <summary>Whether a lease outlives the database session that holds it.</summary>
    public bool WaitsForExpiry => Kind == StoreKind.Session && !FailsOverOnDisconnect;

    /// <summary>The poll period of a record store.</summary>
    public TimeSpan PollPeriod { get; init; }

    /// <summary>Whether a record store reports its server's time.</summary>
    public bool HasServerTime { get; init; }

    /// <summary>The number of additional elections in which each process participates.</summary>
    public int SideElectionCount { get; init; }

    /// <summary>Replaces the standard application of each process, and with it the standard checkers.</summary>
    public Func<Node, IElectionStore, ElectionOptions, SeededRandom, Candidate>? CreateCandidate { get; init; }

    /// <summary>Replaces the whole process: the function creates, starts and stops its candidates.</summary>
    public Action<Node, IElectionStore, SeededRandom>? RunProcess { get; init; }

    public bool HasStandardApplication => CreateCandidate is null && RunProcess is null;

    /// <summary>
    /// The time by which the election must have converged. The simulated history ends then at the latest.
    /// </summary>
    public long ConvergenceDeadline =>
        FaultsEndAt + 12 * LeaseDuration.Ticks + DrainLimit.Ticks * 2 + TimeSpan.FromSeconds(15).Ticks;

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Kind}, seed {Seed}, lease {LeaseDuration.TotalMilliseconds} ms, {Nodes.Count} nodes, {Faults.Count} " +
        $"faults, {FaultsEndAt / LeaseDuration.Ticks} lease " +
        $"durations{(Mutant == WorldMutant.None ? "" : $", with {Mutant}")}");
}
