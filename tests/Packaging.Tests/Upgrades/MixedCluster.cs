using System.Diagnostics;
using System.Text.Json;
using AspireElection.Tests.Servers;
using AspireElection.UpgradeNode;

namespace AspireElection.Tests.Upgrades;

/// <summary>Nodes of different builds on a dedicated server.</summary>
/// <param name="store">redis, postgres, mariadb or azurite.</param>
/// <param name="hasCache">Whether the nodes have a warm cache, which needs Redis.</param>
internal sealed class MixedCluster(string store, bool hasCache = false) : IAsyncDisposable
{
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);

    private readonly Stopwatch _elapsed = Stopwatch.StartNew();
    private readonly List<UpgradeNodeProcess> _started = [];
    private readonly List<UpgradeNodeProcess> _running = [];
    private readonly Dictionary<string, object?> _lastResults = [];
    private readonly RealServer _server = store switch
    {
        "redis" => new RedisServer(),
        "postgres" => new PostgresServer(),
        "azurite" => new AzuriteServer(),
        _ => new MariaDbServer(),
    };

    /// <summary>Further environment variables of every node.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    public bool HasCache => hasCache;

    public UpdateJournal Journal { get; } = new();

    public IReadOnlyList<UpgradeNodeProcess> Nodes => [.. _running];

    public bool HasPartitions => NodeStore.SupportsPartitions(store);

    public IReadOnlyList<string> Keys => HasPartitions ? Workload.Keys : [];

    private int PartitionCount => HasPartitions ? Workload.PartitionCount : 0;

    public async Task StartAsync(NodeBuild build, int count)
    {
        await _server.StartAsync();
        Trace("the server has started");
        for (var started = 0; started < count; started++)
            Start(build);
    }

    public UpgradeNodeProcess Start(NodeBuild build, params string[] flags)
    {
        string[] arguments = hasCache ? [store, NodeCache.Flag, .. flags] : [store, .. flags];
        var variables = Variables.Append(new(NodeStore.ConnectionStringVariable, _server.ConnectionString));
        var node = new UpgradeNodeProcess($"{build.Name}-{_started.Count + 1}", build, arguments, variables, Journal);
        _started.Add(node);
        _running.Add(node);
        return node;
    }

    public async Task StopAsync(UpgradeNodeProcess node)
    {
        _running.Remove(node);
        await node.StopAsync();
        Trace($"{node.Id} has stopped");
    }

    /// <summary>Stops a node gracefully, starts one of another build, and waits until it has its partitions.</summary>
    public async Task<UpgradeNodeProcess> ReplaceAsync(UpgradeNodeProcess node, NodeBuild build)
    {
        await StopAsync(node);
        var replacement = Start(build);
        await UntilBalancedAsync();
        return replacement;
    }

    /// <summary>
    /// Makes a node the leader, the planning node and the owner of every partition, by putting the others on standby.
    /// Then waits until its plan has spread the partitions over all nodes again.
    /// </summary>
    /// <returns>The event with which the node's term began.</returns>
    public async Task<NodeEvent> HandOverToAsync(UpgradeNodeProcess node)
    {
        var others = _running.Except([node]).ToList();
        await Task.WhenAll(others.Select(other => other.SendAsync("standby true")));
        await UntilAsync($"{node.Id} leads and runs every partition", () =>
            Journal.Leader?.Node == node.Id &&
            Journal.GetOwners().Values.Count(owner => owner == node.Id) == PartitionCount);
        await Task.WhenAll(others.Select(other => other.SendAsync("standby false")));
        var term = await UntilBalancedAsync();
        Assert.Equal(node.Id, term.Node);
        return term;
    }

    /// <summary>
    /// Waits until all nodes have an equal share of the partitions, and each reports the actual leader and owners.
    /// </summary>
    /// <returns>The event with which the leader's term began.</returns>
    public async Task<NodeEvent> UntilBalancedAsync()
    {
        NodeEvent? leader = null;
        await UntilAsync("the partitions are balanced, and all nodes agree on the leader and the owners", async () =>
        {
            var owners = Journal.GetOwners();
            leader = Journal.Leader;
            return leader is not null && IsEven(owners.Values, PartitionCount) &&
                await AllReportAsync<NodeView>("view", view =>
                    (view.Leader, view.Token) == (leader.Node, leader.Token) &&
                    view.Service.Length == owners.Count &&
                    view.Service.All(p => p.IsSettled && p.Owner == owners.GetValueOrDefault(p.Key)) &&
                    view.Job.All(p => p.IsSettled) && IsEven(view.Job.Select(p => p.Owner), Keys.Count));
        });
        return leader!;
    }

    /// <summary>Waits until every node reads a job state that satisfies a condition.</summary>
    public Task UntilAllReadAsync(string job, string description, Func<JobView, bool> condition) =>
        UntilAllReportAsync($"job {job}", description, condition);

    /// <summary>Waits until the result of a query satisfies a condition on every node.</summary>
    public Task UntilAllReportAsync<T>(string query, string description, Func<T, bool> condition)
        where T : class =>
        UntilAsync($"all nodes read that {description}", () => AllReportAsync(query, condition));

    public Task UntilAllListAsync(string job, int[] years) => UntilAsync(
        $"all nodes list {string.Join(' ', years)}",
        () => AllReportAsync<int[]>($"unfinished {job}", listed => listed.Order().SequenceEqual(years)));

    public Task UntilAllServeAsync(CacheView expected) =>
        UntilAsync($"all nodes serve {expected}", () => AllReportAsync<CacheView>("cache", expected.Equals));

    public Task UntilAsync(string description, Func<bool> condition) =>
        UntilAsync(description, () => Task.FromResult(condition()));

    public async Task StopAsync()
    {
        await Task.WhenAll(_running.Select(node => node.StopAsync()));
        _running.Clear();
        Trace("all nodes have stopped");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _started)
            await node.DisposeAsync();
        await _server.DisposeAsync();
    }

    private bool IsEven(IEnumerable<string?> owners, int partitions) =>
        _running.TrueForAll(node => owners.Count(owner => owner == node.Id) == partitions / _running.Count);

    private async Task<bool> AllReportAsync<T>(string command, Func<T, bool> condition)
        where T : class
    {
        var results = await Task.WhenAll(_running.Select(node => node.QueryAsync<T>(command)));
        foreach (var (node, result) in _running.Zip(results))
            _lastResults[node.Id] = result;
        return Array.TrueForAll(results, result => result is not null && condition(result));
    }

    private async Task UntilAsync(string description, Func<Task<bool>> condition)
    {
        _lastResults.Clear();
        await Wait.UntilAsync(
            condition,
            description,
            () => $"{JsonSerializer.Serialize(_lastResults)}\n{Journal}\n" +
                string.Join('\n', _started.Select(node => node.Log)),
            WaitTimeout);
        Trace(description);
    }

    private void Trace(string step) =>
        TestContext.Current.TestOutputHelper?.WriteLine($"{_elapsed.Elapsed.TotalSeconds:0.0} s: {step}");
}
