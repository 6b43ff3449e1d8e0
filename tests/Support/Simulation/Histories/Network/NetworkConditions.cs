namespace AspireElection.Tests.Histories;

/// <summary>The current network conditions of one connection: its latency and its active faults.</summary>
/// <param name="random">The source of randomness.</param>
/// <param name="baseLatency">The approximate latency without faults, in ticks.</param>
/// <param name="retransmits">
/// Whether lost messages are retransmitted late instead of dropped, as on a single ordered connection.
/// </param>
internal sealed class NetworkConditions(SeededRandom random, long baseLatency, bool retransmits)
{
    private readonly List<Fault> _activeFaults = [];

    /// <summary>
    /// Whether lost messages are retransmitted, so that a message is only lost together with its connection.
    /// </summary>
    public bool Retransmits => retransmits;

    /// <summary>Whether messages overtake each other even without a fault, as in a pool of connections.</summary>
    public bool IsPooled { get; init; }

    public bool IsHealthy => _activeFaults.Count == 0;

    /// <summary>
    /// When the last fault on the connection ended, or <see cref="long.MinValue"/> if there was none.
    /// </summary>
    public long HealthySince { get; private set; } = long.MinValue;

    public void Start(Fault fault) => _activeFaults.Add(fault);

    public void End(Fault fault, long now)
    {
        _activeFaults.Remove(fault);
        HealthySince = now;
    }

    public Transit NextTransit(MessageKind kind)
    {
        var delay = baseLatency / 4 + random.NextInt64(baseLatency);
        var transit = new Transit(delay, IsPooled);
        foreach (var fault in _activeFaults)
            transit = ApplyFault(transit, fault, kind);
        return transit;
    }

    private Transit Lose(Transit transit, Fault fault) =>
        retransmits
            ? transit with { Delay = transit.Delay + random.NextInt64(fault.Amount) }
            : transit with { Lost = true };

    private Transit ApplyFault(Transit transit, Fault fault, MessageKind kind) => fault.Kind switch
    {
        FaultKind.Partition or FaultKind.PartitionOfRequests when kind == MessageKind.Request =>
            transit with { BlockedBy = fault },
        FaultKind.Partition or FaultKind.PartitionOfReplies when kind != MessageKind.Request =>
            transit with { BlockedBy = fault },
        FaultKind.Delay => transit with { Delay = transit.Delay + random.NextInt64(fault.Amount), IsReordered = true },
        FaultKind.LostRequests when kind == MessageKind.Request && random.NextBool(fault.Probability) =>
            Lose(transit, fault),
        FaultKind.LostReplies when kind == MessageKind.Reply && random.NextBool(fault.Probability) =>
            Lose(transit, fault),
        FaultKind.LostNotifications when kind == MessageKind.Notification && random.NextBool(fault.Probability) =>
            Lose(transit, fault),
        FaultKind.Errors when kind != MessageKind.Notification && random.NextBool(fault.Probability / 2) =>
            transit with { Fails = true },
        _ => transit,
    };
}

/// <summary>The kind of a message, which determines its direction.</summary>
internal enum MessageKind
{
    Request,
    Reply,
    Notification,
}

/// <summary>What the network does to one message.</summary>
/// <param name="Delay">The latency, in ticks.</param>
/// <param name="IsReordered">Whether the message may overtake earlier ones.</param>
/// <param name="Lost">Whether the message is dropped silently.</param>
/// <param name="Fails">Whether the message is dropped and the waiting caller receives an error immediately.</param>
/// <param name="BlockedBy">The partition that blocks the message, if any.</param>
internal readonly record struct Transit(
    long Delay, bool IsReordered = false, bool Lost = false, bool Fails = false, Fault? BlockedBy = null);
