using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Relay = AspireElection.Tests.Partitions.Cluster.Relay;

namespace AspireElection.Tests.Partitions;

/// <summary>Tests services with a fixed count in real hosts. The simulation tests faults and move counts.</summary>
public sealed class PartitionedServiceTests
{
    private readonly Cluster _cluster = new();

    [Fact]
    public void Partitions_are_evened_out_after_a_join_and_after_a_stop() => _cluster.Run(async () =>
    {
        var first = await _cluster.StartAsync("a", 10);
        await _cluster.UntilCountsAsync(10);
        Assert.All(_cluster.Running.Values, p => Assert.Equal(($"{p.Index}", 10), (p.Key, p.Count)));

        await _cluster.StartAsync("b", 10);
        var last = await _cluster.StartAsync("c", 10);
        await _cluster.UntilCountsAsync(3, 3, 4);

        await first.Host.StopAsync();
        await _cluster.UntilCountsAsync(5, 5);
        await last.UntilMapAsync(map => map.Moves.Any(move => move.From == first.Node.Id));
    });

    [Fact]
    public void The_next_owner_reads_the_checkpoint_and_the_former_owner_cannot_overwrite_it() =>
        _cluster.Run(async () =>
        {
            var first = await _cluster.StartAsync("a", 1);
            await _cluster.UntilCountsAsync(1);
            var former = _cluster.Running["0"];
            await former.WriteCheckpointAsync("position", "41");
            await former.WriteCheckpointAsync("position-of-another", "7");

            await first.Host.StopAsync();
            await _cluster.StartAsync("b", 1);
            await _cluster.UntilCountsAsync(1);
            var next = _cluster.Running["0"];

            Assert.Equal("41", await next.ReadCheckpointAsync("position"));
            Assert.Null(await next.ReadCheckpointAsync("pos"));
            await next.WriteCheckpointAsync("position", "42");
            await Assert.ThrowsAsync<StaleTermException>(() => former.WriteCheckpointAsync("position", "0"));
            Assert.True(next.Leadership.Token > former.Leadership.Token);
        });

    [Fact]
    public void Each_partition_has_its_own_instance_and_scope_even_if_the_class_is_a_singleton() =>
        _cluster.Run(async () =>
        {
            ConcurrentQueue<Tenant> scopes = [];
            await _cluster.StartAsync("a", election =>
            {
                election.Services.AddSingleton(scopes).AddScoped<Tenant>()
                    .AddSingleton(new ScopeUser(new Tenant(null!), []));
                election.AddPartitionedService<ScopeUser>(3);
            });

            await _cluster.UntilAsync(() => scopes.Count == 3, "three instances have started");

            Assert.Equal([0, 1, 2], scopes.Select(tenant => tenant.Partition.Index).Order());
        });

    [Fact]
    public void A_node_without_the_service_finds_the_owner_of_a_key_and_its_address() => _cluster.Run(async () =>
    {
        var owner = await _cluster.Create(
            "a", e => e.AddPartitionedService<Relay>(8), options => options.Address = () => "http://a:8080/x|y")
            .StartAsync();
        var web = await _cluster.StartAsync("web", _ => { });
        await _cluster.UntilCountsAsync(8);
        await Poll.UntilAsync(
            async () => await Record.ExceptionAsync(() => web.Node.GetPartitionsAsync("Relay")) is null,
            "the service is listed in the store");

        var map = await web.UntilMapAsync(m => m.Partitions.Count(p => p.Status == PartitionStatus.Running) == 8);

        var partition = map.Find("customer-17")!;
        Assert.Equal((owner.Node.Id, "http://a:8080/x|y"), (partition.Owner, partition.OwnerAddress));
        Assert.Equal(partition.Key, _cluster.Running.Values.Single(p => p.Contains("customer-17")).Key);
        var unknown = await Assert.ThrowsAsync<ArgumentException>(() => web.Node.GetPartitionsAsync("Rely"));
        Assert.Contains("it has: Relay", unknown.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void What_exceeds_the_maximum_per_node_is_reported_until_another_node_joins() => _cluster.Run(async () =>
    {
        var first = await _cluster.StartAsync("a", 5, options => options.MaxPerNode = 3);

        await _cluster.UntilCountsAsync(3);
        await first.UntilDegradedAsync("2 of 5 partitions do not run");
        await first.UntilLoggedAsync("every node has reached MaxPerNode");
        await first.UntilMapAsync(map => map.Partitions.Count(p => p.Status == PartitionStatus.Unassigned) == 2);

        await _cluster.StartAsync("b", 5, options => options.MaxPerNode = 3);
        await _cluster.UntilCountsAsync(2, 3);
        await first.UntilMapAsync(map => map.Problems.Count == 0);
    });

    [Fact]
    public void A_standby_node_gives_up_its_partitions_and_an_observer_never_gets_any() => _cluster.Run(async () =>
    {
        var (blue, green) = (await _cluster.StartAsync("blue", 4), await _cluster.StartAsync("green", 4));
        await _cluster.Create("observer", e => e.AddPartitionedService<Relay>(4), o => o.Observer = true).StartAsync();
        await _cluster.UntilCountsAsync(2, 2);

        blue.Node.Standby = true;
        await _cluster.UntilCountsAsync(4);
        Assert.All(_cluster.Running.Values, partition => Assert.Equal(green.Node.Id, partition.Term.Candidate));

        blue.Node.Standby = false;
        await _cluster.UntilCountsAsync(2, 2);
    });

    [Fact]
    public void A_paused_service_stops_on_all_nodes_and_does_not_start_on_a_new_one() => _cluster.Run(async () =>
    {
        var first = await _cluster.StartAsync("a", 4);
        await _cluster.UntilCountsAsync(4);

        await first.Node.PauseJobAsync("Relay");
        await _cluster.UntilCountsAsync();
        var starts = _cluster.Starts;
        var second = await _cluster.StartAsync("b", 4);
        await second.UntilMapAsync(map => map.IsPaused && map.Partitions.Count(p => p.Owner == second.Node.Id) == 2);
        await _cluster.World.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(starts, _cluster.Starts);
        await Assert.ThrowsAsync<InvalidOperationException>(() => second.Node.RunJobAsync("Relay"));

        await second.Node.ResumeJobAsync("Relay");
        await _cluster.UntilCountsAsync(2, 2);
    });

    [Fact]
    public void A_pause_that_the_store_has_lost_is_stored_again() => _cluster.Run(async () =>
    {
        var replica = await _cluster.StartAsync("a", 2);
        await _cluster.UntilCountsAsync(2);
        await replica.Node.PauseJobAsync("Relay");
        // Only the stop proves that the node has read the pause: the map may come directly from the store.
        await _cluster.UntilCountsAsync();

        await replica.Node.Work.Operator.Store.WriteAsync((_, _) => [("pause/Relay", "damaged")], default);

        await Poll.UntilAsync(
            async () => (await JobCommands.ReadOrNoneAsync(_cluster.Store, Replica.Election, CancellationToken.None))
                .PauseOf("Relay")?.IsPaused == true,
            "the pause is stored again");
    });

    [Fact]
    public void Replicas_with_the_same_node_id_share_the_partitions_and_have_distinct_labels() =>
        _cluster.Run(async () =>
        {
            var replica = await _cluster.StartAsync("vm", 4);
            await _cluster.StartAsync("vm", 4);

            await _cluster.UntilCountsAsync(2, 2);

            var map = await replica.UntilMapAsync(m => m.Nodes.Count == 2);
            Assert.Distinct(map.Nodes.Select(node => map.Nodes.LabelOf(node.Id)));
        });

    [Fact]
    public void A_node_on_which_the_service_is_disabled_gets_no_partitions_until_it_is_enabled() =>
        _cluster.Run(async () =>
        {
            await _cluster.StartAsync("a", 4);
            var disabled = await _cluster.StartAsync("b", election =>
            {
                election.Services.AddSingleton<IConfiguration>(ConfiguredReplica.Of("Jobs:Relay:Enabled=false"));
                election.AddPartitionedService<Relay>(4);
            });
            await _cluster.UntilCountsAsync(4);
            await _cluster.World.DelayAsync(TimeSpan.FromMinutes(1));
            Assert.DoesNotContain(_cluster.Running.Values, partition => partition.Term.Candidate == disabled.Node.Id);

            disabled.Reload("Jobs:Relay:Enabled=true");

            await _cluster.UntilCountsAsync(2, 2);
            Assert.DoesNotContain(disabled.Log, line => line.Contains("is unknown", StringComparison.Ordinal));
        });

    [Fact]
    public void A_build_with_another_count_runs_nothing_and_says_why_even_when_it_is_alone() => _cluster.Run(async () =>
    {
        var old = await _cluster.StartAsync("old", 4);
        await _cluster.UntilCountsAsync(4);

        var changed = await _cluster.StartAsync("new", 8);

        await changed.UntilLoggedAsync("its build has a count of 8, but the store has a count of 4");
        await old.UntilDegradedAsync("new runs no partitions");
        await old.Host.StopAsync();
        await changed.UntilMapAsync(map => map.Partitions is { Count: 4 } all && all.All(p => p.Owner is null));
        await changed.UntilDegradedAsync("deploy it under a new name");
        Assert.Empty(_cluster.Running);
    });

    [Fact]
    public void A_failing_partition_is_reported_with_its_key_and_restarted_while_the_others_keep_running() =>
        _cluster.Run(async () =>
        {
            ConcurrentQueue<int> starts = [];
            var replica = await _cluster.StartAsync("a", election =>
            {
                election.Services.AddSingleton(starts);
                election.AddPartitionedService<FailsOnOne>(3, options => options.Name = "sync");
            });

            await _cluster.UntilAsync(() => starts.Count(index => index == 1) >= 2, "partition 1 has restarted");
            await replica.UntilLoggedAsync("Partition '1' of 'sync'");
            await replica.UntilDegradedAsync("1 of this node's partitions failed");
            var map = await replica.UntilMapAsync(
                m => m.Partitions.Select(p => p.Status)
                    .SequenceEqual([PartitionStatus.Running, PartitionStatus.Failed, PartitionStatus.Running]),
                "sync");

            Assert.Equal("The broker is unavailable.", (await map.GetJobStateAsync(map.Partitions[1]))?.LastError);
            Assert.Null(await map.GetJobStateAsync(map.Partitions[0]));
            Assert.Equal([0, 2], starts.Where(index => index != 1).Order());
        });

    [Fact]
    public void After_a_lost_lease_a_partition_whose_instance_hangs_goes_to_another_node() =>
        _cluster.Run(async () =>
        {
            var hang = new TaskCompletionSource();
            var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var stuck = await _cluster.Create(
                "a",
                election =>
                {
                    election.Services.AddSingleton<Func<Task>>(() =>
                    {
                        started.TrySetResult();
                        return hang.Task;
                    });
                    election.AddPartitionedService<IgnoresCancellation>(1, options => options.Name = "Relay");
                },
                options => options.DrainLimit = TimeSpan.Zero).StartAsync();
            try
            {
                await started.Task.WaitAsync(TimeSpan.FromMinutes(1), Poll.Clock);
                var owned = stuck.Node.Work.Workload.Partitions!.Nodes[0].Local.Find("0")!.Candidate;
                await _cluster.Store.ReleaseAsync(owned.Leadership!.Term, CancellationToken.None);
                owned.Context.Node.Doubt();
                await stuck.UntilDegradedAsync(
                    "the work of partition '0' has not ended, and may be waiting for the network");

                await _cluster.StartAsync("b", 1);

                await _cluster.UntilCountsAsync(1);
            }
            finally
            {
                hang.SetResult();
            }
        });

    [Fact]
    public void No_partition_starts_before_the_migrations_have_succeeded() => _cluster.Run(async () =>
    {
        var (migrating, finish) = (new TaskCompletionSource(), new TaskCompletionSource());
        await _cluster.StartAsync("old-leader", _ => { });
        await _cluster.StartAsync("a", election => election.ListenFirst().AddPartitionedService<Relay>(2)
            .AddMigrations<Cluster>(async (_, stopping) =>
            {
                migrating.TrySetResult();
                await finish.Task.WaitAsync(stopping);
            }));

        await migrating.Task.WaitAsync(TimeSpan.FromMinutes(1), Poll.Clock);
        await _cluster.World.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.Empty(await _cluster.Store.ListAsync("shop..Relay..plan", CancellationToken.None));
        finish.SetResult();

        await _cluster.UntilCountsAsync(2);
    });

    [Theory]
    [InlineData(0, null, "the count of 'Relay' is 0; allowed: at least 1")]
    [InlineData(4097, null, "allowed on the memory store: at most 4096")]
    [InlineData(int.MaxValue, null, "allowed on the memory store: at most 4096")]
    [InlineData(4, 0, "'Relay': MaxPerNode is 0; allowed: at least 1")]
    public void An_invalid_count_or_option_fails_startup(int count, int? max, string expected) =>
        _cluster.Run(async () =>
        {
            var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
                _cluster.StartAsync("a", count, options => options.MaxPerNode = max));

            Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_missing_dependency_or_a_duplicate_name_fails_startup() => _cluster.Run(async () =>
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => _cluster.StartAsync("a", election =>
            election.AddPartitionedService<ScopeUser>(2)
                .AddPartitionedService<Relay>(2)
                .AddPartitionedService<Relay>(4)));

        Assert.Contains("Unable to resolve service for type", error.Message, StringComparison.Ordinal);
        Assert.Contains("job names must be unique", error.Message, StringComparison.Ordinal);
    });

    private sealed record Tenant(PartitionContext Partition);

    private sealed class ScopeUser(Tenant tenant, ConcurrentQueue<Tenant> scopes) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            scopes.Enqueue(tenant);
            return Task.CompletedTask;
        }
    }

    private sealed class IgnoresCancellation(Func<Task> work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work();
    }

    private sealed class FailsOnOne(PartitionContext partition, ConcurrentQueue<int> starts) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            starts.Enqueue(partition.Index);
            return partition.Index == 1 ? throw new IOException("The broker is unavailable.") : Task.CompletedTask;
        }
    }
}
