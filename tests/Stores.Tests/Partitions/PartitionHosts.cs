using AspireElection.Hosting;
using AspireElection.Partitions;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Servers;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using MySqlConnector;

namespace AspireElection.Tests.Partitions;

/// <summary>Hosts in this process that run <see cref="PartitionJournal.Service"/> on a dedicated, real store.</summary>
/// <param name="store">redis, postgres, mariadb, sqlite or file.</param>
/// <param name="count">The number of partitions that the service has.</param>
internal sealed class PartitionHosts(string store, int count) : IAsyncDisposable
{
    public const string Service = nameof(PartitionJournal.Service);

    private readonly LockFolder _folder = new();
    private readonly CapturingLogger _warnings = new(LogLevel.Warning);
    private readonly List<IHost> _hosts = [];
    private readonly RealServer? _server = store switch
    {
        "redis" => new RedisServer(),
        "postgres" => new PostgresServer(),
        "mariadb" => new MariaDbServer(),
        _ => null,
    };

    public PartitionJournal Journal { get; } = new();

    public IReadOnlyList<Candidate> Nodes => [.. _hosts.Select(host => host.GetElection("shop"))];

    public IReadOnlyCollection<string> Warnings => _warnings.Lines;

    /// <summary>Starts the store and three hosts.</summary>
    public async Task StartAsync(Action<ElectionBuilder> addService, TimeSpan? leaseDuration = null)
    {
        await (_server?.StartAsync() ?? Task.CompletedTask);
        for (var number = 0; number < 3; number++)
        {
            var (builder, nodeId) = (Host.CreateEmptyApplicationBuilder(null), $"node-{number}");
            builder.Logging.AddProvider(_warnings).SetMinimumLevel(LogLevel.Warning);
            builder.Services.AddSingleton(Journal);
            addService(UseStore(builder.AddElection("shop", options =>
                (options.NodeId, options.LeaseDuration) = (nodeId, leaseDuration ?? options.LeaseDuration))));
            _hosts.Add(builder.Build());
        }

        await Task.WhenAll(_hosts.Select(host => host.StartAsync()));
    }

    /// <summary>Waits until each partition runs once, the counts are even, and every node's map shows that.</summary>
    /// <returns>The running instances by key, with the checkpoints that they found.</returns>
    public async Task<Dictionary<string, (Term Term, PartitionJournal.Checkpoint? Found)>> UntilEvenAsync()
    {
        Dictionary<string, (Term Term, PartitionJournal.Checkpoint? Found)> running = [];
        await UntilAsync("all partitions run, evenly spread", async () =>
        {
            if (Journal.Running.Count != count)
                return false;
            running.Clear();
            foreach (var (partition, found) in Journal.Running)
                running[partition.Key] = (partition.Term, found);
            var counts = Nodes.Select(node => running.Values.Count(r => r.Term.Candidate == node.Id)).ToList();
            return counts.Sum() == count && counts.Max() - counts.Min() <= 1 && await AllMapsShowAsync(
                (_, partition) => partition is { Status: PartitionStatus.Running, IsMoving: false } &&
                    partition.Owner == running[partition.Key].Term.Candidate);
        });
        return running;
    }

    /// <summary>Waits for proof that the store keeps up with the renewals of all partitions.</summary>
    public Task UntilTermsHaveLastedAsync(TimeSpan duration) => UntilAsync(
        $"every partition has had the same term for {duration}",
        () => Task.FromResult(
            Journal.Running.Count(each => DateTimeOffset.UtcNow - each.Key.Leadership.Since > duration) == count));

    public Task UntilPausedAsync() => UntilAsync(
        "all partitions are owned, and none runs",
        async () => Journal.Running.IsEmpty &&
            await AllMapsShowAsync((map, partition) => map.IsPaused && partition.Status == PartitionStatus.Owned));

    /// <summary>Stops a host, and checks that every next owner finds its checkpoint or a later one.</summary>
    public async Task AssertHandoverAsync()
    {
        var before = await UntilEvenAsync();
        using (var host = _hosts[0])
        {
            _hosts.Remove(host);
            await host.StopAsync();
        }

        foreach (var (key, (term, found)) in await UntilEvenAsync())
        {
            if (term == before[key].Term)
                continue;
            Assert.Equal(key, found?.Key);
            Assert.InRange(found!.Token, before[key].Term.Token, term.Token);
        }
    }

    /// <summary>Repeats a command that the store may reject while the machine is saturated.</summary>
    public Task SendAsync(Func<Task> command) => UntilAsync("the store accepts the command", async () =>
    {
        await command();
        return true;
    });

    public Task UntilAsync(string description, Func<Task<bool>> condition) => Wait.UntilAsync(
        async () =>
        {
            try
            {
                return await condition();
            }
            catch (StoreUnavailableException)
            {
                return false;
            }
        },
        description,
        () => $"{Journal.Starts} starts; running: " +
            string.Join(", ", Journal.Running.Keys.CountBy(partition => partition.Term.Candidate.NodeId)) +
            $"; {Warnings.Count} warnings, ending with:\n{string.Join('\n', Warnings.TakeLast(20))}",
        TimeSpan.FromMinutes(2));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        _hosts.ForEach(host => host.Dispose());
        await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);
        _folder.Dispose();
    }

    private ElectionBuilder UseStore(ElectionBuilder election) => store switch
    {
        "redis" => election.UseRedis(options => options.ConnectionString = _server!.ConnectionString),
        "postgres" => election.UsePostgres(options => options.ConnectionString = _server!.ConnectionString),
        // The driver would otherwise give all hosts of this process one connection pool.
        "mariadb" => election.UseSql(_ =>
            new MySqlConnection($"{_server!.ConnectionString};Application Name={election.GetHashCode()}")),
        "sqlite" => election.UseSql(_ => new SqliteConnection($"Data Source={Path.Combine(_folder.Path, "shop.db")}")),
        _ => election.UseFile(_folder.Path),
    };

    private async Task<bool> AllMapsShowAsync(Func<PartitionMap, PartitionState, bool> condition) =>
        (await Task.WhenAll(Nodes.Select(node => node.GetPartitionsAsync(Service))))
        .All(map => map.Partitions.Count == count && map.Partitions.All(partition => condition(map, partition)));
}
