using AspireElection.AspNetCore.Health;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting;

/// <summary>Tests when a leader whose thread pool is full keeps its lease, with the default durations.</summary>
public sealed class BusyLeaderTests : SimulatedHostTests
{
    private static readonly TimeSpan Lease = Replica.DefaultLeaseDuration;

    private readonly List<Leadership> _runs = [];
    private Exception? _outage;

    [Fact]
    public void A_busy_leader_keeps_its_term_and_is_degraded_until_the_pool_recovers() => Run(async () =>
    {
        await using var leader = await StartLeaderAsync();
        await using var follower = await StartFollowerAsync();
        var readiness = new StoreCheck(leader.Node, afterLeaseDuration: HealthStatus.Unhealthy);
        World.IsExecuting = _ => true;
        await World.StarvePoolAsync(Lease);

        for (var second = 0; second < 200; second++)
        {
            await World.StarvePoolAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(HealthStatus.Degraded, (await readiness.CheckHealthAsync(new())).Status);
        }

        World.IsPoolStarved = false;
        await World.DelayAsync(Lease * 2);

        Assert.True(Assert.Single(_runs).IsTrusted);
        Assert.Equal(HealthStatus.Healthy, (await readiness.CheckHealthAsync(new())).Status);
        Assert.DoesNotContain(leader.Log, line => line.Contains("unavailable", StringComparison.Ordinal));
    });

    [Fact]
    public void A_leader_whose_work_is_not_executing_is_replaced_after_the_lease_duration() => Run(async () =>
    {
        await using var leader = await StartLeaderAsync();
        await using var follower = await StartFollowerAsync();

        await World.StarvePoolAsync(Lease);

        Assert.True(follower.Node.IsLeader);
        Assert.Contains(leader.Log, line => line.Contains("A term has expired", StringComparison.Ordinal));
        Assert.DoesNotContain(leader.Log, line => line.Contains("StarvationLimit", StringComparison.Ordinal));
    });

    [Fact]
    public void Work_that_has_outlived_its_term_does_not_protect_the_next_one() => Run(async () =>
    {
        await using var leader = await StartLeaderAsync();
        await leader.Node.ResignAsync();
        await Poll.UntilAsync(() => _runs.Count == 2, "the job runs in the next term");
        World.IsExecuting = work => work == _runs[0].PoolUsage;

        await World.StarvePoolAsync(Lease);

        Assert.Equal(LossReason.Expired, _runs[1].EndedBecause);
    });

    [Fact]
    public void A_request_to_shut_down_cancels_the_work_and_keeps_the_lease_while_the_pool_is_full() => Run(async () =>
    {
        await using var leader = await StartLeaderAsync();
        World.IsExecuting = _ => true;
        await World.StarvePoolAsync(Lease * 2);

        leader.Host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await World.StarvePoolAsync(Lease * 2);

        Assert.Equal(LossReason.Stopped, _runs[0].StopReason);
        Assert.NotEqual(LossReason.Expired, _runs[0].EndedBecause);
    });

    [Fact]
    public void A_busy_leader_that_is_cut_off_steps_down_in_time_and_warns_once() => Run(async () =>
    {
        await using var leader = await StartLeaderAsync();
        World.IsExecuting = _ => true;
        await World.StarvePoolAsync(Lease * 2);

        _outage = new StoreUnavailableException("no route to the server");
        await World.StarvePoolAsync(Lease * 0.9);

        Assert.False(_runs[0].IsTrusted);
        var warning = Assert.Single(leader.Log, line => line.Contains("not protected", StringComparison.Ordinal));
        Assert.EndsWith("no route to the server", warning, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_starved_leader_whose_lease_is_lost_does_not_wait_for_its_trust_window(bool isBusy) => Run(async () =>
    {
        await using var leader = await StartLeaderAsync();
        World.IsExecuting = _ => isBusy;
        await World.StarvePoolAsync(Lease / 2);

        await Store.ReleaseAsync(_runs[0].Term, CancellationToken.None);
        await World.DelayAsync(TimeSpan.FromMilliseconds(1));
        leader.Node.Context.Node.Doubt();
        await World.StarvePoolAsync(TimeSpan.FromMilliseconds(200));

        Assert.Equal(LossReason.Lost, _runs[0].EndedBecause);
    });

    [Fact]
    public void A_starved_leader_verifies_a_doubt_before_the_next_check_of_the_pool() => Run(async () =>
    {
        await using var leader = await StartLeaderAsync();
        await World.StarvePoolAsync(Lease / 2);
        await Store.ReleaseAsync(_runs[0].Term, CancellationToken.None);
        await World.DelayAsync(TimeSpan.FromMilliseconds(1));

        leader.Node.Context.Node.Doubt();
        await World.DelayAsync(TimeSpan.FromMilliseconds(10));

        Assert.Equal(LossReason.Lost, _runs[0].EndedBecause);
    });

    [Theory]
    [InlineData(true, HealthStatus.Degraded)]
    [InlineData(false, HealthStatus.Unhealthy)]
    public void Stalled_loops_fail_the_liveness_check_unless_the_node_is_busy(bool isBusy, HealthStatus expected) =>
        Run(async () =>
        {
            await using var leader = await StartLeaderAsync();
            World.IsExecuting = _ => isBusy;

            StallLoops(Lease * 4);

            Assert.Equal(expected, (await new LoopCheck(leader.Node).CheckHealthAsync(new())).Status);
        });

    [Fact]
    public void A_busy_leader_is_replaced_after_five_minutes_and_the_log_names_the_option() => Run(async () =>
    {
        await using var leader = await StartLeaderAsync();
        World.IsExecuting = _ => true;

        StallLoops(TimeSpan.FromSeconds(295));
        Assert.True(_runs[0].IsTrusted);
        StallLoops(TimeSpan.FromSeconds(5) + Lease);

        Assert.Equal(LossReason.Expired, _runs[0].EndedBecause);
        Assert.Single(leader.Log, line => line.Contains("StarvationLimit of 300 s", StringComparison.Ordinal));
    });

    /// <summary>Lets time pass in which only the deadline thread and the backup renewals run.</summary>
    private void StallLoops(TimeSpan duration)
    {
        World.IsPoolStarved = true;
        var end = World.Clock.Now + duration.Ticks;
        while (World.Clock.Now < end)
        {
            World.Clock.Skip(TimeSpan.FromMilliseconds(100));
            World.ReportFullPool();
            if (!_runs[0].IsTrusted)
                _runs[0].End(LossReason.Expired);
        }
    }

    private async Task<Replica> StartLeaderAsync()
    {
        var store = new BusyPoolStore(Store, World.Clock, () => World.IsPoolStarved) { Outage = () => _outage };
        var leader = await CreateReplica("a", store).LeadAsync();
        await Poll.UntilAsync(() => _runs.Count == 1, "the job runs");
        return leader;
    }

    private Task<Replica> StartFollowerAsync() => CreateReplica("b", Store).StartAsync();

    private Replica CreateReplica(string nodeId, IElectionStore store) => new(
        nodeId,
        store,
        election => election.AddLeaderJob("heavy", JobSchedule.Once("1"), (context, token) =>
        {
            _runs.Add(context.Leadership);
            return Task.Delay(Timeout.InfiniteTimeSpan, World.Clock, token);
        }),
        options =>
        {
            options.LeaseDuration = Lease;
            options.DrainLimit = new ElectionOptions().DrainLimit;
        });
}
