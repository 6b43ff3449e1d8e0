using AspireElection.Hosting;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Jobs.Ordinary;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Partitions;

/// <summary>A release that replaces one partitioned service with another, with default options.</summary>
public sealed class RenamedServiceTests
{
    private const double Hour = 3600;

    private readonly Feed _feed = new();

    [Theory]
    [InlineData("FeedReader", "500")]
    [InlineData("OrderImport", "0")]
    public void A_renamed_class_is_held_back_until_either_name_is_set(string name, string position) =>
        Deployment.Run(async deployment =>
        {
            await RunAndStopAsync(deployment, Add<FeedReader>());
            var renamed = await StartAsync(deployment, Add<OrderImport>());

            await AssertHeldBackAsync(renamed);
            await deployment.RollAsync(Add<OrderImport>(name: name));
            await AssertStartsAsync(deployment, position);
        });

    [Fact]
    public void A_rolling_update_holds_back_a_renamed_class_and_a_rollback_continues() =>
        Deployment.Run(async deployment =>
        {
            await StartAsync(deployment, Add<FeedReader>());
            await deployment.RollAsync(Add<OrderImport>());
            await deployment.DelayAsync(30);
            await AssertHeldBackAsync(deployment.Replicas[0]);

            _feed.Starts.Clear();
            await deployment.RollAsync(Add<FeedReader>());
            await deployment.DelayAsync(30);
            Assert.Equal(["FeedReader 500", "FeedReader 500"], _feed.Starts);
        });

    [Fact]
    public void A_held_service_stays_held_after_a_restart_on_the_next_day() => Deployment.Run(async deployment =>
    {
        await RunAndStopAsync(deployment, Add<FeedReader>());
        await RunAndStopAsync(deployment, Add<OrderImport>());
        await deployment.DelayAsync(26 * Hour);

        await AssertHeldBackAsync(await StartAsync(deployment, Add<OrderImport>()));
    });

    [Fact]
    public void The_day_counts_from_the_end_of_a_long_run() => Deployment.Run(async deployment =>
    {
        await RunAndStopAsync(deployment, Add<FeedReader>(), seconds: 2.5 * Hour);
        await deployment.DelayAsync(23.9 * Hour);

        await AssertHeldBackAsync(await StartAsync(deployment, Add<OrderImport>()));
    });

    [Fact]
    public void A_checkpoint_in_only_the_last_partition_counts() => Deployment.Run(async deployment =>
    {
        _feed.FirstToSave = 39;
        await RunAndStopAsync(deployment, Add<FeedReader>(count: 40));

        await AssertHeldBackAsync(await StartAsync(deployment, Add<OrderImport>(count: 40)));
    });

    [Fact]
    public void A_node_that_starts_during_an_outage_is_held_back_afterwards() => Deployment.Run(async deployment =>
    {
        await RunAndStopAsync(deployment, Add<FeedReader>());
        var store = new SwitchedStore(deployment.Store) { IsDown = true };
        var renamed = await deployment.StartAsync(Add<OrderImport>(), store: store);
        await deployment.DelayAsync(20);
        store.IsDown = false;
        await deployment.DelayAsync(30);

        await AssertHeldBackAsync(renamed);
    });

    [Fact]
    public void A_standby_node_is_held_back_only_when_it_leaves_standby() => Deployment.Run(async deployment =>
    {
        await StartAsync(deployment, Add<FeedReader>());
        var staged = await deployment.StartAsync(Add<OrderImport>(), "Standby=true");
        await deployment.DelayAsync(30);
        Assert.Equal("", await Deployment.HealthOfAsync(staged));

        staged.Node.Standby = false;
        await deployment.DelayAsync(30);
        await AssertHeldBackAsync(staged);
    });

    [Theory]
    [InlineData("another count")]
    [InlineData("no checkpoints")]
    [InlineData("removed long ago")]
    [InlineData("still in the build")]
    [InlineData("another application")]
    public void A_new_service_starts_unless_it_resembles_a_rename(string difference) =>
        Deployment.Run(async deployment =>
        {
            _feed.FirstToSave = difference == "no checkpoints" ? 2 : 0;
            await RunAndStopAsync(deployment, Add<FeedReader>(count: difference == "another count" ? 3 : 2));
            await deployment.DelayAsync(difference == "removed long ago" ? 26 * Hour : 0);

            await deployment.StartAsync(election =>
            {
                Add<OrderImport>()(election);
                if (difference == "still in the build")
                    election.AddPartitionedService<FeedReader>(2);
                if (difference == "another application")
                    election.RunAs("Production", application: "Billing");
            });
            await AssertStartsAsync(deployment, "0");
        });

    [Fact]
    public void A_service_that_has_run_before_starts_when_its_twin_is_removed() => Deployment.Run(async deployment =>
    {
        await RunAndStopAsync(deployment, Add<FeedReader>() + Add<OrderImport>());
        _feed.Starts.Clear();

        await deployment.StartAsync(Add<OrderImport>());
        await AssertStartsAsync(deployment, "500");
    });

    private static async Task<Replica> StartAsync(Deployment deployment, Action<ElectionBuilder> add)
    {
        var replica = await deployment.StartAsync(add);
        await deployment.DelayAsync(30);
        return replica;
    }

    private static async Task RunAndStopAsync(Deployment deployment, Action<ElectionBuilder> add, double seconds = 0)
    {
        var replica = await StartAsync(deployment, add);
        await deployment.DelayAsync(seconds);
        await deployment.StopAsync(replica);
    }

    private Action<ElectionBuilder> Add<TService>(int count = 2, string? name = null)
        where TService : Reader => election =>
    {
        election.Services.AddSingleton(_feed);
        election.AddPartitionedService<TService>(count, options => options.Name = name);
    };

    private async Task AssertHeldBackAsync(Replica replica)
    {
        Assert.DoesNotContain(_feed.Starts, start => start.StartsWith("OrderImport", StringComparison.Ordinal));
        var health = await Deployment.HealthOfAsync(replica);
        foreach (var advice in (string[])["Name to \"FeedReader\"", "Name to \"OrderImport\""])
        {
            Assert.Contains(advice, health, StringComparison.Ordinal);
            Assert.Single(replica.Log, line => line.Contains("runs no partitions", StringComparison.Ordinal) &&
                line.Contains(advice, StringComparison.Ordinal));
        }
    }

    private async Task AssertStartsAsync(Deployment deployment, string position)
    {
        await deployment.DelayAsync(30);
        var starts = _feed.Starts.Where(start => start.StartsWith("OrderImport", StringComparison.Ordinal));
        Assert.Equal([$"OrderImport {position}", $"OrderImport {position}"], starts);
        Assert.Equal("", await Deployment.HealthOfAsync(deployment.Replicas[^1]));
    }

    private sealed class Feed
    {
        public List<string> Starts { get; } = [];

        public int FirstToSave { get; set; }
    }

    private abstract class Reader(PartitionContext partition, Feed feed) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var position = await partition.ReadCheckpointAsync("position", stoppingToken);
            feed.Starts.Add($"{GetType().Name} {position ?? "0"}");
            if (partition.Index >= feed.FirstToSave)
                await partition.WriteCheckpointAsync("position", "500", stoppingToken);

            await Task.Delay(Timeout.Infinite, stoppingToken);
        }
    }

    private sealed class FeedReader(PartitionContext partition, Feed feed) : Reader(partition, feed);

    private sealed class OrderImport(PartitionContext partition, Feed feed) : Reader(partition, feed);
}
