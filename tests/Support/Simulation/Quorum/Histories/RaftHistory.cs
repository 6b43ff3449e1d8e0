using System.Globalization;

namespace AspireElection.Tests.Quorum.Histories;

/// <summary>A violation of a Raft safety or liveness property, found by a checker.</summary>
internal sealed class RaftFailure(string checker, string message) : Exception($"{checker}: {message}")
{
    public string Checker => checker;
}

/// <summary>
/// One deterministic run of the Raft protocol from a seed. Time, network, disks and peers are simulated on one thread.
/// </summary>
internal sealed class RaftHistory
{
    private const int MaxSteps = 60_000;

    private readonly PriorityQueue<Action, (long At, long Number)> _queue = new();
    private readonly List<string> _lines = [];
    private readonly bool _isTraced;
    private long _number;

    public RaftHistory(RaftPlan plan, bool trace = false)
    {
        Plan = plan;
        _isTraced = trace;
        Check = new RaftCheckers(this);
        Network = new RaftNetwork(this, plan.DiceFor(1));
        Nodes = [.. plan.Nodes.Select((node, i) => new RaftNode(this, i, node, plan.DiceFor((ulong)i + 10)))];
    }

    public RaftPlan Plan { get; }

    public RaftCheckers Check { get; }

    public RaftNetwork Network { get; }

    public IReadOnlyList<RaftNode> Nodes { get; }

    public long Now { get; private set; }

    public bool AreFaultsActive => Now < RaftPlan.FaultsEnd;

    public int Steps { get; private set; }

    public IReadOnlyList<string> Lines => _lines;

    /// <summary>A hash of all recorded events, used to compare two runs of the same seed.</summary>
    public ulong Hash { get; private set; } = 14695981039346656037;

    public static int IndexOf(string id) => id[0] - 'a';

    public void At(long at, Action action) => _queue.Enqueue(action, (Math.Max(at, Now), _number++));

    public void Note(int node, string description)
    {
        foreach (var letter in description)
            Hash = (Hash ^ letter) * 1099511628211;
        Hash = (Hash ^ (ulong)Now) * 1099511628211;
        if (_isTraced)
            _lines.Add(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{Now / 1e4,10:0.00} ms  {(node < 0 ? "-" : Plan.Nodes[node].Id)}  {description}"));
    }

    /// <exception cref="RaftFailure">A checker found a violation.</exception>
    public void Run()
    {
        foreach (var node in Nodes)
            At(node.Plan.StartsAt, node.Start);
        foreach (var fault in Plan.Faults)
            At(fault.At, () => RaftFaults.Inject(this, fault));
        for (var at = Plan.WritesEvery; at < RaftPlan.SettledBy; at += Plan.WritesEvery)
            At(at, () => Array.ForEach([.. Nodes], n => n.Write()));
        while (_queue.TryDequeue(out var action, out var key) && key.At <= RaftPlan.SettledBy)
        {
            if (++Steps > MaxSteps)
                throw new RaftFailure("Bounded", $"more than {MaxSteps} steps");
            Now = key.At;
            action();
            if (Plan.IsCalm)
                Check.CheckVacancy();
        }

        Now = RaftPlan.SettledBy;
        Check.Finish();
    }
}
