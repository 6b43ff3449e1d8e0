using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Migrations;

/// <summary>Replicas that listen first, and need the schema while they do not lead.</summary>
public sealed class FollowerMigrationTests : SimulatedHostTests
{
    private static readonly TimeSpan MigrationTime = TimeSpan.FromSeconds(12);

    private readonly List<string> _migrators = [];
    private readonly Journal _owners = new();

    [Fact]
    public void A_replica_that_waits_for_the_migrations_logs_its_campaign_only_after_them() => Run(async () =>
    {
        await using var replica = Create("waiter", Store, _ => { });

        var migrated = replica.WaitForAsync();
        await World.DelayAsync(MigrationTime / 2);
        Assert.DoesNotContain(replica.Log, IsCampaignStart);
        await migrated;
        await replica.LeadAsync();

        Assert.Single(replica.Log, IsCampaignStart);

        static bool IsCampaignStart(string line) => line.Contains("is campaigning", StringComparison.Ordinal);
    });

    [Fact]
    public void A_follower_with_partitions_leaves_a_slow_migration_to_the_leader() => Run(async () =>
    {
        await using var leader = await CreateWithPartitions("leader").LeadAsync();
        await using var follower = await CreateWithPartitions("follower").StartAsync();

        await World.DelayAsync(MigrationTime);
        await _owners.UntilAsync("follower");
        await World.DelayAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(["leader"], _migrators);
        Assert.DoesNotContain(follower.Log, line => line.Contains("this node is migrating", StringComparison.Ordinal));
    });

    [Fact]
    public void A_follower_with_a_cold_read_keeps_campaigning_and_leaves_the_migration_to_the_leader() =>
        Run(async () =>
        {
            await using var test = CreateTestElection();
            await using var leader = await Create("leader", test, AddCache).StartAsync();
            await using var follower = await Create("follower", test, AddCache).StartAsync();
            var leading = test.LeadAsync(leader.Node);
            await Poll.UntilAsync(() => _migrators.Count > 0, "the leader migrates");

            var read = follower.Host.Services.GetRequiredService<WarmCache<int>>().GetAsync().AsTask();
            await World.DelayAsync(MigrationTime / 2);
            Assert.NotEqual(Role.Observer, follower.Node.Role);
            await Task.WhenAll(leading, read);
            await World.DelayAsync(TimeSpan.FromMinutes(1));

            Assert.Equal(["leader"], _migrators);

            static void AddCache(ElectionBuilder election) =>
                election.AddCacheWarming("prices", TimeSpan.FromMinutes(1), (_, _) => Task.FromResult(1));
        });

    [Fact]
    public void A_follower_does_not_migrate_during_a_slow_first_election() => Run(async () =>
    {
        await using var follower = CreateWithPartitions("follower");
        using var slowCampaign = follower.Node.Lifetime.Abstain();
        await follower.StartAsync();
        await World.DelayAsync(TimeSpan.FromSeconds(10));

        await using var leader = await CreateWithPartitions("leader").LeadAsync();
        await World.DelayAsync(MigrationTime * 3);

        Assert.Equal(["leader"], _migrators);
    });

    [Fact]
    public void Under_a_leader_of_another_build_a_follower_finishes_the_run_of_one_that_has_stopped() => Run(async () =>
    {
        await using var old = await new Replica("old", Store, _ => { }).LeadAsync();
        await using var first = await CreateWithPartitions("first").StartAsync();
        await Poll.UntilAsync(() => _migrators.Count > 0, "the first follower migrates");
        await using var second = await CreateWithPartitions("second").StartAsync();
        await World.DelayAsync(MigrationTime / 2);

        await first.Host.StopAsync();
        await World.DelayAsync(MigrationTime);
        await _owners.UntilAsync("second");

        Assert.Equal(["first", "second"], _migrators);
        Assert.True(old.Node.IsLeader);
    });

    private Replica CreateWithPartitions(string node) =>
        Create(node, Store, election => election.AddPartitionedService<Owner>(4).Services.AddSingleton(_owners));

    private Replica Create(string node, IElectionStore store, Action<ElectionBuilder> add)
    {
        return new(
            node,
            store,
            election => add(election.ListenFirst().AddMigrations<IServiceProvider>(MigrateAsync)),
            options => options.LeaseDuration = Replica.DefaultLeaseDuration);

        Task MigrateAsync(IServiceProvider services, CancellationToken stopping)
        {
            _migrators.Add(node);
            return Task.Delay(MigrationTime, World.Clock, stopping);
        }
    }

    private sealed class Owner(PartitionContext partition, Journal owners) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            owners.Write(partition.Term.Candidate.NodeId);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
