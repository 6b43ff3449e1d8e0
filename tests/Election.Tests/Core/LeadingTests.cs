using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Core;

/// <summary>Tests when, and for how long, a leader may trust its leadership.</summary>
public sealed class LeadingTests
{
    [Fact]
    public void Without_a_renewal_response_trust_ends_at_send_time_plus_lease_duration_minus_safety_margin() =>
        SimulatedWorld.Run(async world =>
        {
            var (candidate, interceptor) = await new Nodes(world).LeaderAsync("node-1");
            var held = candidate.Leadership!;
            var anchor = world.Clock.Now;
            interceptor.OnRenew = (_, _) => throw new TimeoutException();
            await world.DelayAsync(Nodes.TrustWindow - TimeSpan.FromMilliseconds(1));
            Assert.True(held.IsTrusted, "renewals with an unknown outcome must not end trust early");
            await world.UntilAsync(() => !held.IsTrusted, TimeSpan.FromSeconds(1), "trust ends");
            Assert.Equal(anchor + Nodes.TrustWindow.Ticks, world.Clock.Now);
            await world.DelayAsync(TimeSpan.FromMilliseconds(1));
            Assert.True(held.Lost.IsCancellationRequested);
            Assert.Equal(LossReason.Expired, held.EndedBecause);
        });

    [Fact]
    public void Applied_but_unacknowledged_renewals_do_not_keep_the_lease_beyond_the_trust_window() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (unresponsive, interceptor) = await nodes.LeaderAsync("node-1");
            var (waiting, _) = await nodes.StartAsync("node-2");
            var held = unresponsive.Leadership!;
            interceptor.OnRenew = async (renew, _) =>
            {
                await renew();
                throw new TimeoutException();
            };
            await world.UntilAsync(() => !held.IsTrusted, Nodes.LeaseDuration, "trust ends");
            await world.UntilAsync(() => waiting.IsLeader, TimeSpan.FromMilliseconds(100), "the other node leads");
        });

    [Fact]
    public void The_lease_is_not_released_while_work_continues_after_the_trust_window() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var end = new TaskCompletionSource();
            var (stubborn, interceptor) = await nodes.LeaderAsync("node-1", o => o.WhileLeading.Add(_ => end.Task));
            var held = stubborn.Leadership!;
            var released = false;
            interceptor.OnRelease = () => released = true;
            interceptor.OnRenew = (_, _) => throw new TimeoutException();
            await world.UntilAsync(() => !held.IsTrusted, Nodes.LeaseDuration, "trust ends");
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            Assert.False(released);
            end.SetResult();
            await world.UntilAsync(() => released, TimeSpan.FromMilliseconds(100), "the lease is released");
        });

    [Fact]
    public void A_slow_successful_renewal_extends_the_trust_window_only_from_its_send_time() =>
        SimulatedWorld.Run(async world =>
        {
            var (candidate, interceptor) = await new Nodes(world).LeaderAsync("node-1");
            var held = candidate.Leadership!;
            var sentAt = 0L;
            interceptor.OnRenew = async (renew, _) =>
            {
                sentAt = world.Clock.Now;
                var result = await renew();
                await world.DelayAsync(TimeSpan.FromSeconds(3));
                interceptor.OnRenew = (_, _) => throw new TimeoutException();
                return result;
            };
            await world.UntilAsync(() => sentAt > 0, Nodes.LeaseDuration, "a renewal is sent");
            await world.UntilAsync(() => !held.IsTrusted, Nodes.LeaseDuration * 2, "trust ends");
            Assert.Equal(sentAt + Nodes.TrustWindow.Ticks, world.Clock.Now);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rejected_renewal_ends_the_term_immediately_and_releases_it_after_the_work_stops(bool isDraining) =>
        SimulatedWorld.Run(async world =>
        {
            var work = new TaskCompletionSource();
            var (candidate, interceptor) = await new Nodes(world).LeaderAsync("node-1", o =>
            {
                o.DrainLimit = Nodes.LeaseDuration * 2;
                o.WhileLeading.Add(_ => work.Task);
            });
            var held = candidate.Leadership!;
            var released = 0;
            interceptor.OnRelease = () =>
            {
                Assert.True(work.Task.IsCompleted, "the lease was released while leader work was still running");
                Assert.False(held.IsTrusted, "the lease was released while this node still trusted it");
                released++;
            };
            interceptor.OnRenew = (_, _) => new ValueTask<RenewAnswer>(RenewAnswer.Lost);
            var resigning = isDraining ? candidate.ResignAsync() : Task.FromResult(false);
            await world.UntilAsync(
                () => held.EndedBecause is not null, Nodes.RenewPeriod + TimeSpan.FromMilliseconds(1), "the term ends");
            Assert.Equal(LossReason.Lost, held.EndedBecause);
            Assert.Equal(0, released);
            interceptor.OnRenew = null;
            work.SetResult();
            await world.UntilAsync(() => released > 0, Nodes.RenewPeriod, "the lease is released");
            Assert.False(await resigning);
            Assert.Equal(1, released);
        });

    [Fact]
    public void A_renewal_request_from_the_store_triggers_an_immediate_renewal() => SimulatedWorld.Run(async world =>
    {
        var (_, interceptor) = await new Nodes(world).LeaderAsync("node-1");
        await world.DelayAsync(TimeSpan.FromMilliseconds(10));
        var before = interceptor.Renewals;
        interceptor.Candidacy!.RenewNow();
        await world.DelayAsync(TimeSpan.FromMilliseconds(1));
        Assert.Equal(before + 1, interceptor.Renewals);
    });

    [Fact]
    public void A_renewal_request_that_arrives_while_the_grant_is_in_flight_is_not_lost() =>
        SimulatedWorld.Run(async world =>
        {
            var (candidate, interceptor) = new Nodes(world).New("node-1");
            interceptor.OnAcquire = async acquire =>
            {
                var grant = await acquire();
                // The store session ended before the candidate received the term that the session granted.
                interceptor.Candidacy!.RenewNow();
                return grant;
            };
            await candidate.UntilLeadingAsync();
            await world.DelayAsync(TimeSpan.FromMilliseconds(1));
            Assert.Equal(1, interceptor.Renewals);
        });

    [Fact]
    public void A_hanging_renewal_is_abandoned_after_a_renew_period_and_retried() => SimulatedWorld.Run(async world =>
    {
        var (candidate, interceptor) = await new Nodes(world).LeaderAsync("node-1");
        interceptor.OnRenew = async (renew, cancelled) =>
        {
            interceptor.OnRenew = null;
            await Task.Delay(Timeout.InfiniteTimeSpan, world.Clock, cancelled);
            return await renew();
        };
        await world.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.True(candidate.IsLeader);
        Assert.Equal(1, candidate.Snapshot().Transitions);
    });

    [Fact]
    public void After_a_machine_suspend_longer_than_the_lease_the_node_is_immediately_not_the_leader() =>
        SimulatedWorld.Run(async world =>
        {
            var (candidate, _) = await new Nodes(world).LeaderAsync("node-1");
            var held = candidate.Leadership!;
            world.Clock.Skip(TimeSpan.FromMinutes(1));
            Assert.False(candidate.IsLeader);
            Assert.False(held.IsTrusted);
            await world.UntilAsync(() => candidate.IsLeader, Nodes.LeaseDuration, "the node is elected again");
            Assert.True(candidate.Leadership!.Token > held.Token);
        });

    [Fact]
    public void A_leadership_that_expired_during_a_process_pause_reports_the_actual_end_time() =>
        SimulatedWorld.Run(async world =>
        {
            var (candidate, interceptor) = await new Nodes(world).LeaderAsync("node-1");
            using var changes = candidate.Subscribe();
            var held = candidate.Leadership!;
            interceptor.Failure = new StoreUnavailableException("unavailable");
            var end = world.Clock.GetUtcNow() + held.TrustLeft;
            Assert.Null(held.EndedAt);
            world.Clock.Skip(TimeSpan.FromMinutes(1));
            await world.UntilAsync(
                () => held.Lost.IsCancellationRequested, Nodes.LeaseDuration, "the loss of leadership is signaled");
            Assert.Equal(end, held.EndedAt);
            await foreach (var change in changes.ReadAsync())
            {
                if (change is not ElectionChange.LostLeadership lost)
                    continue;
                Assert.Equal(end, lost.At);
                break;
            }
        });

    [Theory]
    [InlineData(-3600)]
    [InlineData(3600)]
    public void Wall_clock_jumps_do_not_affect_leadership(int seconds) => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (leader, _) = await nodes.LeaderAsync("node-1");
        var (follower, _) = await nodes.StartAsync("node-2");
        var term = leader.Leadership!.Token;
        world.Clock.WallOffset = TimeSpan.FromSeconds(seconds);
        await world.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(term, leader.Leadership!.Token);
        Assert.False(follower.IsLeader);
    });

    [Fact]
    public void A_grant_that_arrives_after_its_trust_window_is_released_without_leading() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var notified = false;
            var (candidate, interceptor) = nodes.New("node-1", o => o.Callbacks.BecameLeader = _ => notified = true);
            var released = 0;
            interceptor.OnRelease = () => released++;
            interceptor.OnAcquire = async acquire =>
            {
                var grant = await acquire();
                await world.DelayAsync(Nodes.TrustWindow);
                return grant;
            };
            await candidate.StartAsync();
            await world.UntilAsync(() => released > 0, Nodes.LeaseDuration * 2, "the lease is released");
            Assert.False(notified);
            Assert.False(candidate.IsLeader);
            interceptor.OnAcquire = null;
            await world.UntilAsync(
                () => candidate.IsLeader, Nodes.LeaseDuration * 3, "the node leads after a timely grant");
        });

    [Fact]
    public void Leader_work_is_canceled_when_the_trust_window_ends_even_if_IsLeader_detects_the_expiry_first() =>
        SimulatedWorld.Run(async world =>
        {
            CancellationToken lost = default;
            var (leader, interceptor) = await new Nodes(world).LeaderAsync("node-1", o => o.WhileLeading.Add(held =>
            {
                lost = held.Lost;
                return Task.CompletedTask;
            }));
            interceptor.OnRenew = (_, _) => new ValueTask<RenewAnswer>(new TaskCompletionSource<RenewAnswer>().Task);
            await world.DelayAsync(Nodes.TrustWindow - TimeSpan.FromMilliseconds(100));
            world.Clock.Skip(TimeSpan.FromMilliseconds(100));
            Assert.False(leader.IsLeader);
            await world.DelayAsync(TimeSpan.FromMilliseconds(1));
            Assert.True(lost.IsCancellationRequested);
        });

    [Fact]
    public void A_priority_change_applies_to_a_candidate_that_is_already_waiting() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (leader, _) = await nodes.LeaderAsync("node-1", o => o.Priority = 10);
        await nodes.StartAsync("node-2", o => o.Priority = 5);
        var (third, _) = await nodes.StartAsync("node-3");
        await world.DelayAsync(TimeSpan.FromSeconds(1));
        third.Priority = 7;
        await world.DelayAsync(TimeSpan.FromSeconds(1));
        await leader.StopAsync();
        await world.UntilAsync(
            () => third.IsLeader, TimeSpan.FromSeconds(1), "the waiting candidate with the higher priority leads");
    });
}
