using System.Globalization;

namespace AspireElection.Tests.Histories;

internal enum FaultKind
{
    Delay,
    LostRequests,
    LostReplies,
    LostNotifications,
    Errors,
    Partition,
    PartitionOfRequests,
    PartitionOfReplies,
    Cut,
    Pause,
    Suspend,
    WallStep,
    Crash,
    Priority,
    Join,
    Leave,
    Resign,
    StoreHang,
    StoreRestart,
    StoreRestartEmpty,
    StoreWipe,
    EndSession,
    SlowSession,
    RowLock,
    SlowWrites,
    RepeatedWrites,
    SpuriousConflicts,

    /// <summary>A node's work fills its thread pool, so that only backup renewals reach the store.</summary>
    BusyPool,

    /// <summary>Another client locks the table in which PostgreSQL records renewals.</summary>
    TableLock,
    ReadOnlyServer,
    ServerWallStep,
}

/// <summary>A fault to inject, generated before the simulated history starts.</summary>
/// <param name="Kind">The kind of fault.</param>
/// <param name="At">The start time, in ticks of true time.</param>
/// <param name="Duration">The duration in ticks, or 0 for an instantaneous fault.</param>
/// <param name="Nodes">A bit mask of the affected nodes.</param>
/// <param name="Amount">
/// Depending on the kind of fault: a delay or clock step in ticks, a priority, or the index of an election.
/// </param>
/// <param name="Probability">The probability that a message is affected.</param>
/// <param name="BuffersMessages">
/// Whether a partition delivers the blocked messages when it heals instead of dropping them.
/// </param>
internal sealed record Fault(
    FaultKind Kind,
    long At,
    long Duration = 0,
    int Nodes = 0,
    long Amount = 0,
    double Probability = 0,
    bool BuffersMessages = false)
{
    public long EndsAt => At + Duration;

    /// <summary>Whether this fault is an operator action, such as a resignation, rather than a failure.</summary>
    public bool IsBenign =>
        Kind is FaultKind.Priority or FaultKind.Join or FaultKind.Leave or FaultKind.Resign or FaultKind.WallStep;

    /// <summary>Whether the fault affects the store's server rather than a node or a connection.</summary>
    public bool AffectsStore =>
        Kind is FaultKind.StoreHang or FaultKind.StoreRestart or FaultKind.StoreRestartEmpty or FaultKind.StoreWipe
            or FaultKind.EndSession or FaultKind.SlowSession or FaultKind.RowLock
            or FaultKind.SlowWrites or FaultKind.RepeatedWrites or FaultKind.SpuriousConflicts
            or FaultKind.TableLock or FaultKind.ReadOnlyServer or FaultKind.ServerWallStep;

    public bool IsActive { get; private set; }

    /// <summary>Actions that are deferred until the fault ends.</summary>
    public Action? AtEnd { get; set; }

    public bool Affects(int node) => (Nodes >> node & 1) == 1;

    public void Start() => IsActive = true;

    public void End()
    {
        IsActive = false;
        var callbacks = AtEnd;
        AtEnd = null;
        callbacks?.Invoke();
    }

    /// <summary>Copies the fault without its run-time state, so that its history can be run again.</summary>
    public Fault Copy() => new(Kind, At, Duration, Nodes, Amount, Probability, BuffersMessages);

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{At / 1e7:0.000}s " +
        $"{Kind}{(Duration > 0 ? $" for {Duration / 1e4:0}ms" : "")}" +
        $"{(Nodes != 0 ? $" nodes {Convert.ToString(Nodes, 2)}" : "")}" +
        $"{(Amount != 0 ? $" amount {Amount}" : "")}" +
        $"{(Probability > 0 ? $" chance {Probability:0.00}" : "")}{(BuffersMessages ? " buffered" : "")}");
}
