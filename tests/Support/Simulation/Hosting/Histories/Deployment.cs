using System.Runtime.InteropServices;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Migrations.Histories;
using AspireElection.Tests.Partitions.Histories;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>
/// The replicas of an application, their store and database, and the platform that restarts them. Times are in seconds.
/// </summary>
internal sealed class Deployment : IDisposable
{
    private const double CheckInterval = 0.5;

    private readonly PrivatePoolQueue _pool = new();
    private readonly List<HostProcess> _processes = [];
    private readonly SeededRandom _restarts;

    public Deployment(ulong seed, SeededRandom random)
    {
        var setup = new ClusterSetup(seed, Seeds.StoreOf(seed))
        {
            MaxNodes = random.Next(2, 4) + 1,
            HasDefaultLease = true,
            SynchronizesClocks = true,
        };
        History = new(WithExactClocks(setup.CreatePlan()) with { RunProcess = RunProcess }) { Pool = _pool };
        Database = new ModelDatabase(History.Time) { FailureRate = random.Pick(0, 0, 0.3) };
        Application = ApplicationPlan.Draw(random);
        Old = Build.DrawFirst(random);
        New = Old.DrawNext(random);
        Deployed = [.. History.Nodes.Select(_ => Old)];
        Faults = new FaultTimeline(History);
        Work = new WorkChecks(this);
        Exits = new ExitChecks(this);
        _restarts = random.Fork(1);
    }

    public Tests.Histories.History History { get; }

    public ModelDatabase Database { get; }

    public ApplicationPlan Application { get; }

    public Build Old { get; }

    public Build New { get; }

    /// <summary>For each node, the build of its next process.</summary>
    public Build[] Deployed { get; }

    public FaultTimeline Faults { get; }

    public WorkChecks Work { get; }

    public ExitChecks Exits { get; }

    public IReadOnlyList<Node> Replicas => field ??= [.. History.Nodes.SkipLast(1)];

    /// <summary>The node that runs an integration test, and is not restarted.</summary>
    public Node TestNode => History.Nodes[^1];

    /// <summary>All processes that were ever started.</summary>
    public IReadOnlyList<HostProcess> Processes => _processes;

    public List<HostProcess> Alive => _processes.FindAll(process => process.IsAlive);

    public long Now => History.Time.Now;

    public static long Ticks(double seconds) => TimeSpan.FromSeconds(seconds).Ticks;

    public void Note(string text) => History.Log.Note(text);

    public void After(double seconds, Action action) => History.Time.After(Ticks(seconds), action);

    public HostProcess? ProcessOf(Node node) => _processes.Find(process => process.Node == node && process.IsAlive);

    /// <summary>Stops the node's process with SIGTERM. The platform then starts one of the given build.</summary>
    public void Deploy(Node node, Build build)
    {
        Note($"node {node.Index} receives the {build.Name} build");
        Deployed[node.Index] = build;
        ProcessOf(node)?.Signal(PosixSignal.SIGTERM);
    }

    public void Kill(HostProcess process)
    {
        process.Node.Crash();
        if (process.Node != TestNode)
            After(_restarts.Pick(0.5, 3, 20), process.Node.Start);
    }

    public void Fail(string promise, string message) => History.Fail(promise, message);

    /// <summary>Throws with the last events if a promise is violated.</summary>
    public void Run(double seconds)
    {
        var end = Now + Ticks(seconds);
        while (Now < end && History.Failure is null)
        {
            History.RunUntil(Now + Ticks(CheckInterval));
            Alive.ForEach(Exits.Check);
        }

        if (History.Failure is not { } failure)
            return;

        string[] lines = [$"{failure.Checker}: {failure.Message}", $"{Application}", $"{Old}; {New}", .. failure.Lines];
        Assert.Fail(string.Join(Environment.NewLine, lines));
    }

    public void Dispose()
    {
        _pool.Dispose();
        _processes.ForEach(process => process.UnregisterTelemetry());
    }

    /// <summary>
    /// The other histories cover clock drift. Here, a node whose clock is 9% fast would see each lease expire first, so
    /// that a handover by an exit would never reach the node that has requested it.
    /// </summary>
    private static Plan WithExactClocks(Plan plan) =>
        plan with { ServerRate = 1, Nodes = [.. plan.Nodes.Select(node => node with { Rate = 1 })] };

    private void RunProcess(Node node, IElectionStore store, SeededRandom random)
    {
        var process = new HostProcess(this, node, store, random);
        _processes.Add(process);
        process.Note("starts");
        process.Run();
    }
}
