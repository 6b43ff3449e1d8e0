using System.Globalization;
using AspireElection.Partitions;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Jobs.Histories;

namespace AspireElection.Tests.Partitions.Histories;

/// <summary>
/// Runs the real partitioned services in a simulated history that a test drives step by step. All durations are in
/// lease durations. A step throws if a checker finds a violation.
/// </summary>
internal sealed class Cluster : IDisposable
{
    private const int LinesShown = 150;

    public Cluster(ClusterSetup setup)
    {
        Setup = setup;
        Random = new SeededRandom(setup.Seed).Fork(300);
        Keys = [.. Enumerable.Range(0, setup.Partitions).Select(KeyOf)];
        History = new Tests.Histories.History(setup.CreatePlan() with { CreateCandidate = CreateCandidate });
        Ownership = new Ownership(this);
        Work = setup.JobRetry is { } retry ? new Application(this, retry) : null;
        CronJobs = setup.CronRetry is { } cronRetry ? new CronJobs(this, cronRetry) : null;
    }

    public ClusterSetup Setup { get; }

    public Tests.Histories.History History { get; }

    public Ownership Ownership { get; }

    /// <summary>For the choices of the test.</summary>
    public SeededRandom Random { get; }

    /// <summary>The keys of each service, which the key source lists.</summary>
    public List<string> Keys { get; }

    public Application? Work { get; }

    public CronJobs? CronJobs { get; }

    /// <summary>The key of a partition whose service ends its process shortly after it has started.</summary>
    public string? FatalKey { get; set; }

    /// <summary>Whether a service throws when it starts for a key on a node.</summary>
    public Func<int, string, bool> Fails { get; set; } = static (_, _) => false;

    /// <summary>The node and key of each start that has thrown.</summary>
    public List<(int Node, string Key)> Failures { get; } = [];

    public int Crashes { get; set; }

    public bool KeySourceFails { get; set; }

    public bool KeySourceHangs { get; set; }

    /// <summary>All processes that were ever started.</summary>
    public List<ClusterProcess> Processes { get; } = [];

    public List<ClusterProcess> Available => Processes.FindAll(process => process.IsAvailable);

    public ClusterProcess? Planner => Processes.Find(process => process.Host.IsRunning && process.IsPlanner);

    /// <summary>When a service last started or stopped, or a plan was last written.</summary>
    public long ActiveAt { get; set; }

    public long Now => History.Time.Now;

    public string KeyOf(int index) =>
        string.Create(CultureInfo.InvariantCulture, $"{(Setup.HasKeySource ? "tenant " : "")}{index}");

    public long Ticks(double leases) => (long)(leases * History.Plan.LeaseDuration.Ticks);

    /// <summary>Starts the first nodes at almost the same time, and waits until the cluster has settled.</summary>
    public void StartSettled(int nodes)
    {
        for (var node = 0; node < nodes; node++)
            After(Random.Between(0, 0.05), $"node {node} joins", History.Nodes[node].Start);
        Settle();
    }

    public void Schedule(FaultKind kind, int node, double duration = 0, double after = 0) =>
        History.Schedule(new Fault(kind, Now + Ticks(after), Ticks(duration), 1 << node));

    public void Start(int node) => Schedule(FaultKind.Join, node);

    public void Stop(int node) => Schedule(FaultKind.Leave, node);

    /// <summary>Ends a process for good, whereas <see cref="FaultKind.Crash"/> restarts it.</summary>
    public void Kill(int node) => After(0, $"node {node} is killed", History.Nodes[node].Crash);

    public void After(double leases, string what, Action action) => History.Time.After(Ticks(leases), () =>
    {
        History.Log.Note(what);
        action();
    });

    /// <summary>Deletes the store's data. The simulated PostgreSQL loses its data only in a restart.</summary>
    public void Wipe() => Schedule(
        Setup.Store == StoreKind.Session ? FaultKind.StoreRestartEmpty : FaultKind.StoreWipe, 0, duration: 0.01);

    public void Run(double leases)
    {
        History.RunUntil(Now + Ticks(leases));
        ThrowIfFailed();
    }

    /// <summary>Runs until the condition holds, which must happen within ten lease durations.</summary>
    public void RunUntil(Func<bool> condition, string checker, string message)
    {
        for (var end = Now + Ticks(10); !condition() && Now < end;)
            Run(0.02);
        Require(condition(), checker, message);
    }

    /// <summary>
    /// On a record store, a lost reply holds up later requests until it times out, which can exceed a short lease.
    /// </summary>
    public void OutlastLostRequests() =>
        Run(Setup.Store == StoreKind.Records ? RequestTimeout.Max / History.Plan.LeaseDuration : 0);

    /// <inheritdoc cref="Convergence.Settle"/>
    public int Settle() => new Convergence(this).Settle();

    /// <summary>Ends the test with the history's last events unless the condition holds.</summary>
    public void Require(bool condition, string checker, string message)
    {
        if (!condition)
            History.Fail(checker, message);
        ThrowIfFailed();
    }

    public void OnPlanWritten(int node, string json)
    {
        ActiveAt = Now;
        var plan = PlanFormat.Read(json)!;
        var slots = plan.Assignments.Select(a => $"{a.Owner?.NodeId}{(a.IsMoving ? '>' : '/')}{a.Successor?.NodeId}");
        History.Log.Note($"node {node} plans {string.Join(' ', slots)}{(plan.IsRecovering ? " (recovering)" : "")}");
    }

    public void Dispose()
    {
        foreach (var node in History.Nodes)
            node.UnregisterTelemetry();
        foreach (var service in Processes.SelectMany(process => process.Services))
            PartitionMetrics.Unregister(service);
    }

    private Candidate CreateCandidate(Node node, IElectionStore store, ElectionOptions options, SeededRandom random)
    {
        var process = new ClusterProcess(this, node, store, options, random);
        Processes.Add(process);
        return process.Candidate;
    }

    private void ThrowIfFailed()
    {
        if (History.Failure is not { } failure)
            return;
        Assert.Fail(string.Join(
            Environment.NewLine,
            [
                $"{failure.Checker}: {failure.Message}", $"in {Setup}, lease duration {History.Plan.LeaseDuration}",
                .. failure.Lines.TakeLast(LinesShown),
            ]));
    }
}
