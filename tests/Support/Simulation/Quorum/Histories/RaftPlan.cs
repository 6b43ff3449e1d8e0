using System.Globalization;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Quorum.Histories;

internal enum RaftFaultKind
{
    Crash,
    Pause,
    Partition,
    OneWay,
    Slow,
    NoRenewals,
    Resign,
    Leave,
    Priority,
    MakeEligible,
}

/// <summary>An injected fault or operator action.</summary>
/// <param name="Kind">The type of fault.</param>
/// <param name="At">The start time, in ticks of true time.</param>
/// <param name="Duration">The duration in ticks; for a crash, the time until the restart.</param>
/// <param name="Node">The index of the affected peer; negative for the current leader.</param>
/// <param name="Value">Depending on the type of fault: a bit mask of peers, a priority or a delay.</param>
internal sealed record RaftFault(RaftFaultKind Kind, long At, long Duration, int Node, long Value)
{
    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Kind} of {Node} at {At / 1e4:0.0} ms for {Duration / 1e4:0.0} ms ({Value})");
}

/// <summary>The parameters of one peer in a simulated Raft history.</summary>
internal sealed record RaftNodePlan(
    string Id, double Rate, long Origin, int Priority, bool IsCandidate, long LeaseDuration, long Fsync, long StartsAt);

/// <summary>All parameters of a simulated Raft history, generated from its seed.</summary>
internal sealed class RaftPlan
{
    public const long Ms = TimeSpan.TicksPerMillisecond;

    /// <summary>The time at which all faults have ended.</summary>
    public const long FaultsEnd = 7_000 * Ms;

    /// <summary>
    /// The time by which there must be a stable leader. It allows one lease duration each for restarted voters to vote
    /// again, for the next leader to be elected, and for a higher-priority candidate to take over.
    /// </summary>
    public const long SettledBy = FaultsEnd + 6_500 * Ms;

    /// <summary>
    /// The lease duration in a calm history (one without crashes or partitions). It exceeds the history's length, so
    /// waiting for expiry is detected.
    /// </summary>
    public const long LongLease = 60_000 * Ms;

    private readonly SeededRandom _dice;

    /// <param name="seed">The seed from which all parameters are generated.</param>
    /// <param name="calm">Whether to generate only mild faults; see <see cref="IsCalm"/>.</param>
    public RaftPlan(ulong seed, bool calm = false)
    {
        Seed = seed;
        _dice = new SeededRandom(seed);
        // In a quarter of the histories (a "storm"), peers start together on a slow network where messages cross, and
        // crash repeatedly during votes.
        var storm = _dice.NextBool(0.25);
        var count = _dice.Pick(1, 2, 3, 3, 3, 3, 4, 5, 5);
        var leases = _dice.NextBool(0.7) ? [1000] : new long[] { 600, 1000, 1500 };
        var priorities = _dice.NextBool(0.5) ? 1 : 3;
        Nodes = [.. Enumerable.Range(0, count).Select(i => new RaftNodePlan(
            ((char)('a' + i)).ToString(),
            _dice.Between(0.955, 1.045),
            _dice.Between(0, 1_000_000) * Ms,
            _dice.Next(priorities),
            i == 0 || _dice.NextBool(0.85),
            leases[_dice.Next(leases.Length)] * Ms,
            _dice.Pick(0, 0, 1, 8) * Ms,
            storm ? _dice.Between(0, 5 * Ms)
            : _dice.NextBool(0.7) ? _dice.Between(0, 50 * Ms) : _dice.Between(0, 2_000 * Ms)))];
        Eligible = count >= 3 && _dice.NextBool(0.35) ? _dice.Pick(1, 2, count - 1) : count;
        LossRate = _dice.Pick(0, 0, 0.02, 0.1, 0.25);
        DuplicateRate = _dice.Pick(0, 0.02, 0.15);
        DelayRate = _dice.Pick(0, 0.01, 0.05);
        MaxDelay = _dice.Pick(50, 400, 2500) * Ms;
        Latency = (storm ? _dice.Pick(30, 80) : _dice.Pick(1, 3, 10)) * Ms;
        WritesEvery = _dice.Pick(40, 150, 500) * Ms;
        CompactEvery = _dice.Pick(4, 10, 1000);
        MaxEntriesPerMessage = storm ? 64 : _dice.Pick(1, 3, 64);
        Faults =
        [
            .. Enumerable.Range(0, _dice.Next(14)).Select(_ => DrawFault()),
            .. Enumerable.Range(0, storm ? _dice.Next(40) : 0).Select(_ => new RaftFault(
                RaftFaultKind.Crash,
                _dice.Between(10 * Ms, FaultsEnd / 2),
                _dice.Between(Ms, 40 * Ms),
                _dice.Next(-1, count),
                0)),
        ];
        if (!calm)
            return;
        IsCalm = true;
        Nodes = [.. Nodes.Select((n, i) => n with
        {
            LeaseDuration = LongLease,
            StartsAt = _dice.Between(0, 50 * Ms),
            Fsync = _dice.Pick(0, 1, 8, 25) * Ms,
            IsCandidate = i == 0 || _dice.NextBool(0.7),
        })];
        Eligible = count;
        LossRate = _dice.Pick(0, 0, 0.02, 0.05);
        DelayRate = _dice.Pick(0, 0.02);
        MaxDelay = 100 * Ms;
        Latency = _dice.Pick(1, 3, 10, 20) * Ms;
        Faults = [.. Enumerable.Range(0, 12).Select(_ => DrawCalm())];
    }

    /// <summary>
    /// Whether the simulated history has only lease releases, short pauses, slowdowns and lost messages, none of which
    /// justifies waiting for a lease to expire.
    /// </summary>
    public bool IsCalm { get; }

    public ulong Seed { get; }

    public IReadOnlyList<RaftNodePlan> Nodes { get; }

    /// <summary>The number of initial voters.</summary>
    public int Eligible { get; }

    public double LossRate { get; }

    public double DuplicateRate { get; }

    public double DelayRate { get; }

    public long MaxDelay { get; }

    public long Latency { get; }

    public long WritesEvery { get; }

    public int CompactEvery { get; }

    public int MaxEntriesPerMessage { get; }

    public IReadOnlyList<RaftFault> Faults { get; }

    public bool UsesClockBasedTerms => Seed % 2 == 0;

    public SeededRandom DiceFor(ulong part) => _dice.Fork(part);

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"seed {Seed}: {Nodes.Count} peers, {Eligible} eligible, loss {LossRate}, duplicated {DuplicateRate}, late " +
        $"{DelayRate} up to {MaxDelay / Ms} ms, latency {Latency / Ms} ms, writes every {WritesEvery / Ms} ms, " +
        $"snapshot every {CompactEvery}, {MaxEntriesPerMessage} entries per message");

    private RaftFault DrawCalm()
    {
        var kind = _dice.Pick(
            RaftFaultKind.Resign, RaftFaultKind.Resign, RaftFaultKind.Leave, RaftFaultKind.Pause, RaftFaultKind.Slow);
        var node = kind is RaftFaultKind.Resign or RaftFaultKind.Leave ? -1 : _dice.Next(-1, Nodes.Count);
        var at = _dice.Between(200 * Ms, FaultsEnd - (500 * Ms));
        return new RaftFault(kind, at, _dice.Between(5 * Ms, 150 * Ms), node, _dice.Between(20 * Ms, 60 * Ms));
    }

    private RaftFault DrawFault()
    {
        var kind = (RaftFaultKind)_dice.Next(Enum.GetValues<RaftFaultKind>().Length);
        // Half of the faults are short, so a crashed peer often restarts within a lease.
        var at = _dice.Between(200 * Ms, FaultsEnd - (1_500 * Ms));
        var duration = _dice.NextBool(0.5) ? _dice.Between(5 * Ms, 300 * Ms) : _dice.Between(300 * Ms, FaultsEnd - at);
        var value = kind switch
        {
            RaftFaultKind.Partition => _dice.Between(1, 1L << Nodes.Count),
            RaftFaultKind.Priority => _dice.Next(4),
            RaftFaultKind.Slow => _dice.Between(20 * Ms, 500 * Ms),
            _ => _dice.Next(Nodes.Count),
        };
        return new RaftFault(kind, at, duration, _dice.Next(-1, Nodes.Count), value);
    }
}
