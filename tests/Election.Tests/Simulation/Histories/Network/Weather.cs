namespace AspireElection.Tests.Simulation.Histories;

/// <summary>The current network conditions of one connection: its latency and its active faults.</summary>
/// <param name="dice">The source of randomness.</param>
/// <param name="usualDelay">The approximate latency without faults, in ticks.</param>
/// <param name="resends">
/// Whether lost messages are retransmitted late instead of dropped, as on a single ordered connection.
/// </param>
internal sealed class Weather(Dice dice, long usualDelay, bool resends)
{
    private readonly List<Fault> _acting = [];

    /// <summary>
    /// Whether lost messages are retransmitted, so that a message is only lost together with its connection.
    /// </summary>
    public bool Resends => resends;

    public bool IsFair => _acting.Count == 0;

    /// <summary>
    /// When the last fault on the connection ended, or <see cref="long.MinValue"/> if there was none.
    /// </summary>
    public long FairSince { get; private set; } = long.MinValue;

    public void Begin(Fault fault) => _acting.Add(fault);

    public void End(Fault fault, long now)
    {
        _acting.Remove(fault);
        FairSince = now;
    }

    public Passage Pass(Way way)
    {
        var delay = usualDelay / 4 + dice.NextInt64(usualDelay);
        if (_acting.Count == 0)
            return new Passage(delay);
        var passage = new Passage(delay);
        foreach (var fault in _acting)
            passage = Suffer(passage, fault, way);
        return passage;
    }

    private Passage Lose(Passage passage, Fault fault) =>
        resends ? passage with { Delay = passage.Delay + dice.NextInt64(fault.Amount) } : passage with { Lost = true };

    private Passage Suffer(Passage passage, Fault fault, Way way) => fault.Kind switch
    {
        FaultKind.Partition or FaultKind.PartitionOfRequests when way == Way.Request => passage with { Blocked = fault },
        FaultKind.Partition or FaultKind.PartitionOfReplies when way != Way.Request => passage with { Blocked = fault },
        FaultKind.Delay => passage with { Delay = passage.Delay + dice.NextInt64(fault.Amount), Overtakes = true },
        FaultKind.LostRequests when way == Way.Request && dice.Hits(fault.Chance) => Lose(passage, fault),
        FaultKind.LostReplies when way == Way.Reply && dice.Hits(fault.Chance) => Lose(passage, fault),
        FaultKind.LostNews when way == Way.News && dice.Hits(fault.Chance) => Lose(passage, fault),
        FaultKind.Errors when way != Way.News && dice.Hits(fault.Chance / 2) => passage with { Fails = true },
        _ => passage,
    };
}

/// <summary>The kind of a message, which determines its direction.</summary>
internal enum Way
{
    Request,
    Reply,
    News,
}

/// <summary>What the network does to one message.</summary>
/// <param name="Delay">The latency, in ticks.</param>
/// <param name="Overtakes">Whether the message may overtake earlier ones.</param>
/// <param name="Lost">Whether the message is dropped silently.</param>
/// <param name="Fails">Whether the message is dropped and the waiting caller receives an error immediately.</param>
/// <param name="Blocked">The partition that blocks the message, if any.</param>
internal readonly record struct Passage(long Delay, bool Overtakes = false, bool Lost = false, bool Fails = false, Fault? Blocked = null);
