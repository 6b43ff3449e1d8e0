using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Histories;
using AspireElection.Timing;

namespace AspireElection.Tests.Partitions.Histories;

/// <summary>One process of a simulated cluster: a real candidate with its partitioned services.</summary>
internal sealed class ClusterProcess
{
    private readonly Cluster _cluster;
    private readonly Node _node;
    private bool _isStandby;
    private int _commands;

    public ClusterProcess(
        Cluster cluster, Node node, IElectionStore store, ElectionOptions options, SeededRandom random)
    {
        (_cluster, _node, Host, StartedAt) = (cluster, node, node.Host!, cluster.Now);
        Store = new RecordingStore(cluster, Host, store);
        Candidate = new Candidate(
            Tests.Histories.History.Election, Store, options, null, new(Host.Clock, Host.Threads, random));
        var setup = cluster.Setup;
        List<PartitionDefinition> definitions =
        [
            .. Enumerable.Range(0, setup.Services).Select(index => new PartitionDefinition(
                SimulatedService.Define(cluster, this, index, random.Fork((ulong)index)),
                setup.HasKeySource ? 0 : setup.Partitions,
                setup.HasKeySource ? ListKeysAsync : null,
                new PartitionOptions { MaxPerNode = setup.MaxPerNode, SettlingTime = setup.SettlingTime })
            {
                Rotation = index,
            }),
        ];
        var leaderWork = cluster.Work?.DefineLeaderWork(this) ?? cluster.CronJobs?.DefineLeaderWork(this) ?? [];
        definitions.AddRange(cluster.CronJobs?.DefinePartitionedJobs(this) ?? []);
        if (cluster.Work is { } work)
            definitions.Add(work.DefinePartitionedJob(this, definitions[0]));
        var context = Candidate.Work.CreateContext([.. leaderWork, .. definitions.Select(d => d.Work)], Host.Clock);
        var runner = leaderWork.Count == 0 ? null : new WorkRunner(context, leaderWork);
        if (runner is not null)
            Candidate.AddWork(runner.RunAsync);
        Candidate.Work.Attach(() => new Workload(context, null, runner, new(Candidate.Core, context, definitions)));
        Candidate.Work.Prepare();
    }

    public Host Host { get; }

    public Candidate Candidate { get; }

    public RecordingStore Store { get; }

    public int Index => _node.Index;

    public IReadOnlyList<PartitionNode> Services => Candidate.Work.Workload.Partitions!.Nodes;

    public bool IsPlanner => Services[0].IsPlanner;

    public bool IsStopping => Host.IsAlive && _node.IsLeaving;

    public bool IsAvailable => Host.IsAlive && !IsStopping && !_isStandby;

    public long StartedAt { get; }

    /// <summary>Whether a command is in progress.</summary>
    public bool IsBusy => _commands > 0 && Host.IsAlive;

    /// <summary>Gives a command in this process. It may fail if the store or the key source does.</summary>
    public void Run(string what, Func<Candidate, Task> command)
    {
        _cluster.History.Log.Note($"{this} {what}");
        _commands++;
        Host.Post(_ => _ = RunAsync(), null);

        async Task RunAsync()
        {
            try
            {
                await command(Candidate);
            }
            catch (StoreUnavailableException)
            {
                _cluster.History.Log.Note($"{this} {what}, which fails");
            }
            catch (Exception exception)
            {
                _cluster.History.Fail(Checkers.Scenario, exception.ToString());
            }

            _commands--;
        }
    }

    /// <summary>Stops the process gracefully, and starts another on its node.</summary>
    public void Restart()
    {
        _cluster.Stop(Index);
        _cluster.RunUntil(() => !Host.IsAlive, Checkers.Scenario, "the process stops");
        _cluster.Start(Index);
    }

    public void SetStandby(bool isStandby)
    {
        _isStandby = isStandby;
        // The callback reads the field, so the latest value wins even if callbacks are reordered.
        Host.Post(_ => Candidate.Standby = _isStandby, null);
    }

    public override string ToString() => $"node {Index}";

    private async Task<IEnumerable<PartitionKey>> ListKeysAsync(CancellationToken cancellationToken)
    {
        var duration = _cluster.KeySourceHangs ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(5);
        await Host.Clock.PauseAsync(duration, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        _cluster.Work?.Requests.OnKeysListed();
        return _cluster.KeySourceFails
            ? throw new InvalidOperationException("The tenant database is unavailable.")
            : _cluster.Keys.Select(key => new PartitionKey(key)).ToArray();
    }
}
