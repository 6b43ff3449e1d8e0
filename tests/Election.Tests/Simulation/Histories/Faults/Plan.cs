using System.Globalization;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>The store of a history. The client code is the library's; only the server is simulated.</summary>
internal enum StoreKind
{
    /// <summary>Redis: a lease with an expiry.</summary>
    Lease,

    /// <summary>PostgreSQL: locks held by a session that the server ends after an idle timeout.</summary>
    Session,

    /// <summary>Files in a folder.</summary>
    Folder,

    /// <summary>etcd: keys with leases, ordered by creation.</summary>
    Queue,
}

/// <summary>How the leader's work reacts to cancellation.</summary>
internal enum WorkStyle
{
    StopsImmediately,
    DrainsSlowly,
    IgnoresCancellation,
    Throws,
}

/// <summary>The configuration of one node in a history.</summary>
/// <param name="Priority">The initial priority.</param>
/// <param name="Rate">The rate of its clocks relative to true time.</param>
/// <param name="Origin">The initial value of its boot clock, in ticks.</param>
/// <param name="WallOffset">The offset of its wall clock, in ticks.</param>
/// <param name="StartsAt">When the node starts. Negative if no start is scheduled.</param>
/// <param name="Work">How its work reacts to cancellation.</param>
internal sealed record NodePlan(int Priority, double Rate, long Origin, long WallOffset, long StartsAt, WorkStyle Work);

/// <summary>All parameters of a history that are fixed before it starts.</summary>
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
    /// <summary>Whether the store client never times out a renewal, so that the core has to.</summary>
    public bool StoreHasNoTimeouts { get; init; }

    /// <summary>Every node sets <see cref="ElectionOptions.FailoverOnDisconnect"/> to false.</summary>
    public bool WaitsForExpiry { get; init; }

    /// <summary>The number of additional elections in which each process participates.</summary>
    public int SideElectionCount { get; init; }

    /// <summary>The time by which the election must have converged. The history ends then at the latest.</summary>
    public long ConvergenceDeadline =>
        FaultsEndAt + 12 * LeaseDuration.Ticks + DrainLimit.Ticks * 2 + TimeSpan.FromSeconds(15).Ticks;

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Kind}, seed {Seed}, lease {LeaseDuration.TotalMilliseconds} ms, {Nodes.Count} nodes, {Faults.Count} " +
        $"faults, {FaultsEndAt / LeaseDuration.Ticks} lease " +
        $"durations{(Mutant == WorldMutant.None ? "" : $", with {Mutant}")}");
}
