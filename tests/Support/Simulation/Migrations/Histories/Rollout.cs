using AspireElection.Partitions;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Partitions.Histories;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>Two builds of an application, their nodes and their database. Times are in lease durations.</summary>
internal sealed class Rollout : IDisposable
{
    private readonly PrivatePoolQueue _pool = new();
    private readonly List<RolloutProcess> _processes = [];
    private readonly double _waitingShare;

    public Rollout(ulong seed, SeededRandom random)
    {
        var setup = new ClusterSetup(seed, Seeds.StoreOf(seed))
        {
            MaxNodes = random.Next(2, 6),
            HasDefaultLease = true,
            SynchronizesClocks = true,
        };
        History = new(setup.CreatePlan() with { CreateCandidate = StartProcess }) { Pool = _pool };
        Database = new ModelDatabase(History.Time) { FailureRate = random.Pick(0, 0, 0.2, 0.5) };
        Safety = new Safety(this);
        Old = Build.DrawFirst(random);
        New = Old.DrawNext(random);
        Deployed = [.. History.Nodes.Select(_ => Old)];
        Partitions = random.Pick(0, 0, 2);
        _waitingShare = random.Pick(0, 0.5, 1);
    }

    public Tests.Histories.History History { get; }

    public ModelDatabase Database { get; }

    public Safety Safety { get; }

    public Build Old { get; }

    public Build New { get; }

    /// <summary>For each node, the build of its next process.</summary>
    public Build[] Deployed { get; }

    public int Partitions { get; }

    /// <summary>How often an operator has given a change a new version.</summary>
    public Dictionary<Change, int> Revisions { get; } = [];

    public List<RolloutProcess> Alive => _processes.FindAll(process => process.Host.IsAlive);

    public long Now => History.Time.Now;

    public long Ticks(double leases) => (long)(leases * History.Plan.LeaseDuration.Ticks);

    public void Note(string text) => History.Log.Note(text);

    public void After(double leases, Action action) => History.Time.After(Ticks(leases), action);

    public RolloutProcess? ProcessOf(Node node) => _processes.Find(process => process.Host == node.Host);

    /// <summary>Stops the node's process gracefully, and then starts one of the given build.</summary>
    public void Deploy(Node node, Build build)
    {
        Note($"node {node.Index} receives the {build.Name} build");
        Deployed[node.Index] = build;
        node.Leave();
        StartWhenStopped(node);
    }

    /// <summary>Deploys a new version of a step that only the store records, if it is refused as in doubt.</summary>
    public bool TryReviseRefusedStep()
    {
        var refused = Alive.Select(process => process.FindRefusedStep()).FirstOrDefault(step => step is not null);
        if (refused is null || History.Nodes.Any(node => node.IsLeaving))
            return false;

        Note($"the operator changes the version of {refused.Change}");
        Revisions[refused.Change] = Revisions.GetValueOrDefault(refused.Change) + 1;
        foreach (var process in Alive.Where(process => process.Build.Changes.Contains(refused.Change)))
            Deploy(History.Nodes[process.Host.Node], Deployed[process.Host.Node]);

        return true;
    }

    /// <summary>Throws with the last events if a promise is violated.</summary>
    public void Run(double leases)
    {
        History.RunUntil(Now + Ticks(leases));
        if (History.Failure is not { } failure)
            return;

        string[] lines = [$"{failure.Checker}: {failure.Message}", $"{Old}; {New}", .. failure.Lines];
        Assert.Fail(string.Join(Environment.NewLine, lines));
    }

    public void Dispose()
    {
        _pool.Dispose();
        foreach (var node in History.Nodes)
            node.UnregisterTelemetry();

        foreach (var service in _processes.SelectMany(p => p.Candidate.Work.Workload.Partitions?.Nodes ?? []))
            PartitionMetrics.Unregister(service);
    }

    private void StartWhenStopped(Node node)
    {
        if (node.IsLeaving)
            After(0.05, () => StartWhenStopped(node));
        else
            node.Start();
    }

    private Candidate StartProcess(Node node, IElectionStore store, ElectionOptions options, SeededRandom random)
    {
        options.Observer = random.NextBool(0.1);
        options.Standby = !options.Observer && random.NextBool(0.1);
        var process = new RolloutProcess(this, node, store, options, random);
        _processes.Add(process);
        Note($"{process} starts");
        if (random.NextBool(_waitingShare))
            _ = process.WaitAndStartAsync(random.NextBool(0.1) ? TimeSpan.FromSeconds(1) : Timeout.InfiniteTimeSpan);

        return process.Candidate;
    }
}
