using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Simulation.Histories;
using AspireElection.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Simulation.Partitions;

/// <summary>One process of a simulated cluster: a real candidate with its partitioned services.</summary>
internal sealed class ClusterProcess
{
    private readonly Cluster _cluster;
    private readonly Node _node;
    private bool _isStandby;

    public ClusterProcess(
        Cluster cluster, Node node, IElectionStore store, ElectionOptions options, SeededRandom random)
    {
        (_cluster, _node, Host) = (cluster, node, node.Host!);
        Store = new RecordingStore(cluster, Host, store);
        Candidate =
            new Candidate(Histories.History.Election, Store, options, null, new(Host.Clock, Host.Threads, random));
        var setup = cluster.Setup;
        var definitions = Enumerable.Range(0, setup.Services).Select(index => new PartitionDefinition(
            new JobRun(
                new SimulatedService(cluster, this, index, random.Fork((ulong)index)),
                Store,
                Candidate.Telemetry,
                Host.Clock,
                Host.Threads,
                NullLogger.Instance),
            setup.HasKeySource ? 0 : setup.Partitions,
            setup.HasKeySource ? ListKeysAsync : null,
            new PartitionOptions { MaxPerNode = setup.MaxPerNode, SettlingTime = setup.SettlingTime })
        {
            Rotation = index,
        });
        Candidate.JobClient.Partitions = new PartitionClient(Candidate, [.. definitions]);
    }

    public Host Host { get; }

    public Candidate Candidate { get; }

    public RecordingStore Store { get; }

    public int Index => _node.Index;

    public IReadOnlyList<PartitionNode> Services => Candidate.JobClient.Partitions!.Nodes;

    public bool IsPlanner => Services[0].IsPlanner;

    public bool IsStopping => Host.IsAlive && _node.IsLeaving;

    public bool IsAvailable => Host.IsAlive && !IsStopping && !_isStandby;

    public void SetStandby(bool isStandby)
    {
        _isStandby = isStandby;
        // The callback reads the field, so the latest value wins even if callbacks are reordered.
        Host.Post(_ => Candidate.Standby = _isStandby, null);
    }

    public override string ToString() => $"node {Index}";

    private async Task<IEnumerable<string>> ListKeysAsync(CancellationToken cancellationToken)
    {
        var duration = _cluster.KeySourceHangs ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(5);
        await Host.Clock.PauseAsync(duration, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        return _cluster.KeySourceFails
            ? throw new InvalidOperationException("The tenant database is unavailable.")
            : _cluster.Keys.ToArray();
    }
}
