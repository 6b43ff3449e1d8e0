using AspireElection.Hosting;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Tests.Hosting;

/// <summary>Tests that late renewals are attributed to a starved thread pool, and only to that.</summary>
public sealed class StarvedPoolTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_log_and_the_health_check_name_the_cause_of_late_renewals(bool isStarved) =>
        SimulatedWorld.Run(async world =>
        {
            var log = new CapturingLogger();
            var (node, store) = await new Nodes(world, log).LeaderAsync("a");
            var check = new StoreCheck(node, HealthStatus.Degraded);

            (world.IsPoolStarved, store.Failure) = (isStarved, new TimeoutException());
            await world.DelayAsync(Nodes.LeaseDuration * 2);
            var during = await check.CheckHealthAsync(new());
            (world.IsPoolStarved, store.Failure) = (false, null);
            await world.DelayAsync(Nodes.LeaseDuration * 2);

            Assert.Equal(
                (HealthStatus.Degraded, isStarved, isStarved, !isStarved),
                (during.Status, during.Description == StoreHealth.StarvedPool, Has("queued work"), Has("store is")));
            Assert.Equal(isStarved, Has("UseDbContext and UseSql cannot"));
            Assert.Equal(HealthStatus.Healthy, (await check.CheckHealthAsync(new())).Status);

            bool Has(string text) => log.Lines.Any(line => line.Contains(text, StringComparison.Ordinal));
        });

    [Fact]
    public void A_probe_that_the_pool_does_not_run_shows_starvation_only_at_the_second_check() =>
        SimulatedWorld.Run(async world =>
        {
            var monitor = new PoolMonitor(world.Clock) { HasPendingWork = () => true, Queue = _ => { } };
            List<bool> isStarved = [];

            for (var check = 0; check < 3; check++)
            {
                monitor.Check();
                isStarved.Add(monitor.StarvedAt != long.MinValue);
                await world.DelayAsync(TimeSpan.FromSeconds(1));
            }

            Assert.Equal([false, false, true], isStarved);
        });

    [Theory]
    [InlineData(5, true)]
    [InlineData(1, false)]
    public void A_pool_whose_queue_is_never_empty_is_starved_if_it_runs_the_probe_only_twice_a_second(
        int checksPerProbe, bool isStarved) =>
        SimulatedWorld.Run(async world =>
        {
            IThreadPoolWorkItem? probe = null;
            var monitor = new PoolMonitor(world.Clock) { HasPendingWork = () => true, Queue = item => probe = item };

            for (var check = 1; check <= 20; check++)
            {
                monitor.Check();
                if (check % checksPerProbe == 0)
                    probe!.Execute();
                await world.DelayAsync(PoolMonitor.BusyCheckInterval);
            }

            Assert.Equal(isStarved, monitor.StarvedAt != long.MinValue);
        });
}
