using AspireElection.Hosting;
using AspireElection.Stores.Records;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Records;

/// <summary>How long a record store takes for many ledger calls, in simulated time.</summary>
[Suite(TestSuite.Slow)]
public sealed class LedgerThroughputTests : SimulatedHostTests
{
    private readonly MemoryRecordStore _records = new();
    private readonly Random _random = new(1);
    private int _starts;

    [Theory]
    [InlineData(true, 1, 200)]
    [InlineData(true, 40, 5)]
    [InlineData(false, 1, 200)]
    public void A_handover_of_200_services_takes_at_most_3_seconds(bool isSql, int elections, int services) =>
        Run(async () =>
        {
            var leaders = await StartAsync("a");
            await Poll.UntilAsync(() => _starts == 200, "all services run");
            var followers = await StartAsync("b");
            await World.DelayAsync(TimeSpan.FromSeconds(3));

            var startedAt = World.Clock.GetTimestamp();
            await Task.WhenAll(leaders.Select(leader => leader.Host.StopAsync()));
            await Poll.UntilAsync(() => _starts == 400, "all services run again");

            Assert.InRange(World.Clock.GetElapsedTime(startedAt).TotalSeconds, 0, 3);
            foreach (var replica in leaders.Concat(followers))
                await replica.DisposeAsync();

            async Task<List<Replica>> StartAsync(string nodeId)
            {
                var store = CreateStore(isSql);
                store.IsShared = true;
                var replicas = Enumerable.Range(0, elections)
                    .Select(i => new Replica(nodeId, store, AddServices, UseDefaults, $"shop-{i}"))
                    .ToList();
                await Task.WhenAll(replicas.Select(replica => replica.StartAsync()));
                return replicas;
            }

            void AddServices(ElectionBuilder election)
            {
                for (var i = 0; i < services; i++)
                    election.AddHostedService(_ => new Reader(() => _starts++), Declarations.EndsItsWork, $"r-{i}");
            }

            static void UseDefaults(ElectionOptions options) => options.LeaseDuration = Replica.DefaultLeaseDuration;
        });

    [Fact]
    public void A_partitions_checkpoints_wait_for_no_poll() => Run(async () =>
    {
        var store = CreateStore();
        var term = await AcquireAsync(store, "shop..feeds..0", "test");
        var leadership = new TestLeadership(term.Token, term.Election).Leadership;
        var partition = new PartitionContext("0", 0, 1, leadership, store);

        var startedAt = World.Clock.GetTimestamp();
        for (var feed = 0; feed < 200; feed++)
        {
            Assert.Null(await partition.ReadCheckpointAsync($"feed-{feed}"));
            await partition.WriteCheckpointAsync($"feed-{feed}", $"{feed}");
            Assert.Equal($"{feed}", await partition.ReadCheckpointAsync($"feed-{feed}"));
        }

        Assert.InRange(World.Clock.GetElapsedTime(startedAt).TotalSeconds, 0, 2);
    });

    [Fact]
    public void A_leader_that_alternates_reads_and_writes_waits_for_no_poll() => Run(async () =>
    {
        var store = CreateStore();
        var term = await AcquireAsync(store, "shop", "a");

        var startedAt = World.Clock.GetTimestamp();
        for (var key = 0; key < 200; key++)
        {
            await store.WriteAsync(term, $"key-{key}", "value", default);
            Assert.Single(await store.ReadAsync("shop", $"key-{key}", default));
        }

        Assert.InRange(World.Clock.GetElapsedTime(startedAt).TotalSeconds, 0, 2);
    });

    [Fact]
    public void The_holder_reads_a_checkpoint_without_parsing_an_unchanged_ledger() => Run(async () =>
    {
        var store = CreateStore();
        var term = await AcquireAsync(store, "shop", "test");
        var partition = new PartitionContext("0", 0, 1, new TestLeadership(term.Token, "shop").Leadership, store);
        await Task.WhenAll(Enumerable.Range(0, 5000).Select(feed => partition.WriteCheckpointAsync($"{feed}", "v")));
        await partition.ReadCheckpointAsync("1");

        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal("v", await partition.ReadCheckpointAsync("7"));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
    });

    [Fact]
    public void A_renewal_does_not_queue_behind_the_writes_of_300_elections() => Run(async () =>
    {
        var store = CreateStore();
        var terms = await Task.WhenAll(Enumerable.Range(0, 300).Select(i => AcquireAsync(store, $"shop-{i}", "a")));
        var writing = Task.WhenAll(terms.Select(async term =>
        {
            for (var write = 0; write < 5; write++)
                await store.WriteAsync(term, "key", $"{write}", default);
        }));

        while (!writing.IsCompleted)
        {
            var startedAt = World.Clock.GetTimestamp();
            Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(terms[0], RecordWorld.LeaseDuration, default));
            Assert.InRange(World.Clock.GetElapsedTime(startedAt).TotalMilliseconds, 0, 20);
        }

        await writing;
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_distant_successor_fences_off_a_former_leader_that_writes_in_a_loop(bool releases) => Run(async () =>
    {
        var former = CreateStore();
        var distant = new InterceptedRecordStore(_records)
        {
            BeforeRequest = _ => World.DelayAsync(TimeSpan.FromMilliseconds(20)),
        };
        var successor = new RecordElectionStore(distant, new(), World.Clock, _random.NextInt64);
        var term = await AcquireAsync(former, "shop", "a");
        var writing = Assert.ThrowsAsync<StaleTermException>(async () =>
        {
            for (var write = 0; write < 20_000; write++)
                await former.WriteAsync(term, "key", $"{write}", default);
        });
        if (releases)
            await former.ReleaseAsync(term, default);
        await AcquireAsync(successor, "shop", "b");

        var first = await successor.ReadAsync("shop", "key", default);

        await writing;
        Assert.Equal(first, await successor.ReadAsync("shop", "key", default));
    });

    private static async Task<Term> AcquireAsync(RecordElectionStore store, string election, string node) =>
        (await store.AcquireAsync(new(election, new(node, "test"), RecordWorld.LeaseDuration), default)).Term;

    private RecordElectionStore CreateStore(bool isSql = true) => new(
        new PooledRecordStore(_records, World.Clock),
        isSql ? new() { SeparatesEntries = true, MaxLedgerRequests = 2 } : new(),
        World.Clock,
        _random.NextInt64);

    private sealed class Reader(Action onStarted) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            onStarted();
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
