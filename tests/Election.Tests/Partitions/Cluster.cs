using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Partitions;
using AspireElection.Stores.InProcess;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Partitions;

/// <summary>Hosts in simulated time that share a store, and a record of the partitions that run on them.</summary>
internal sealed class Cluster
{
    private readonly List<Replica> _replicas = [];
    private int _starts;

    public Cluster() => Store = new InProcessStore(World.Clock);

    public SimulatedWorld World { get; } = new();

    /// <summary>The store of the hosts that are created afterward.</summary>
    public IElectionStore Store { get; set; }

    /// <summary>The running instances of <see cref="Relay"/>, by key.</summary>
    public ConcurrentDictionary<string, PartitionContext> Running { get; } = new();

    public ConcurrentQueue<string> Overlaps { get; } = new();

    public int Starts => Volatile.Read(ref _starts);

    /// <summary>The number of running partitions of each node that has any, lowest first.</summary>
    public int[] Counts =>
        [.. Running.Values.CountBy(partition => partition.Term.Candidate).Select(node => node.Value).Order()];

    public Replica Create(string node, Action<ElectionBuilder> add, Action<ElectionOptions>? configure = null)
    {
        var replica = new Replica(
            node,
            Store,
            election =>
            {
                election.Services.AddSingleton(this);
                add(election);
            },
            configure);
        _replicas.Add(replica);
        return replica;
    }

    public Task<Replica> StartAsync(string node, Action<ElectionBuilder> add) => Create(node, add).StartAsync();

    public Task<Replica> StartAsync(string node, int count, Action<PartitionOptions>? configure = null) =>
        StartAsync(node, election => election.AddPartitionedService<Relay>(count, configure));

    public Task UntilAsync(Func<bool> condition, string description) => Poll.UntilAsync(
        condition,
        description,
        () => $"counts: {string.Join(' ', Counts)}\n{string.Join('\n', _replicas.SelectMany(r => r.Log))}",
        TimeSpan.FromMinutes(1));

    public Task UntilCountsAsync(params int[] counts) =>
        UntilAsync(() => Counts.SequenceEqual(counts), $"the counts are {string.Join(' ', counts)}");

    public TestElection UseTestElection(TimeProvider? jobClock = null)
    {
        var test = new TestElection(jobClock, World.Clock);
        Store = test;
        return test;
    }

    /// <summary>Runs a test, disposes its hosts, and asserts that no partition ever ran twice.</summary>
    public void Run(Func<Task> test) => World.RunHosts(async () =>
    {
        try
        {
            await test();
        }
        finally
        {
            foreach (var replica in _replicas)
                await replica.DisposeAsync();
            await Store.DisposeAsync();
        }

        Assert.Empty(Overlaps);
    });

    /// <summary>Counts as running from its start until it is disposed.</summary>
    internal sealed class Relay(PartitionContext partition, Cluster cluster) : IHostedService, IDisposable
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref cluster._starts);
            if (!cluster.Running.TryAdd(partition.Key, partition))
                cluster.Overlaps.Enqueue(partition.Key);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose() => cluster.Running.TryRemove(KeyValuePair.Create(partition.Key, partition));
    }
}

internal static class PartitionedReplica
{
    public static async Task<PartitionMap> UntilMapAsync(
        this Replica replica, Func<PartitionMap, bool> condition, string service = nameof(Cluster.Relay))
    {
        PartitionMap? map = null;
        await Poll.UntilAsync(
            async () => condition(map = await replica.Node.GetPartitionsAsync(service)),
            "the map is as expected",
            () => string.Join('\n', [.. map!.Problems, .. map.Partitions.Select(p => p.ToString()), .. replica.Log]),
            TimeSpan.FromMinutes(1));
        return map!;
    }

    public static async Task UntilDegradedAsync(this Replica replica, string text)
    {
        var health = replica.Host.Services.GetRequiredService<HealthCheckService>();
        HealthReportEntry found = default;
        await Poll.UntilAsync(
            async () =>
            {
                found = (await health.CheckHealthAsync()).Entries["election shop partitions"];
                return found.Status == HealthStatus.Degraded &&
                    found.Description!.Contains(text, StringComparison.Ordinal);
            },
            $"the health check reports '{text}'",
            () => $"{found.Status}: {found.Description}",
            TimeSpan.FromMinutes(1));
    }
}
