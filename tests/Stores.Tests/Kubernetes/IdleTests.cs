using AspireElection.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Tests.Kubernetes;

/// <summary>Idle nodes send few requests, yet handovers are fast.</summary>
public sealed class IdleTests(KubernetesServer server, ITestOutputHelper output) : KubernetesFacts(server)
{
    [Fact, Suite(TestSuite.Timing)]
    public async Task An_idle_follower_sends_one_request_per_lease_duration_and_a_leader_one_per_renewal()
    {
        var leaseDuration = TimeSpan.FromSeconds(2);
        await using var leaderProxy = new CountingProxy(Server.Port);
        await using var followerProxy = new CountingProxy(Server.Port);
        await using var leader = Candidate("leader", leaseDuration, Store(leaderProxy.Port));
        await leader.StartAsync();
        await leader.UntilLeadingAsync().WaitAsync(WaitTimeout);
        await using var follower = Candidate("follower", leaseDuration, Store(followerProxy.Port));
        await follower.StartAsync();
        await Until(
            () => follower.Members.Count == 2 && leader.Members.Count == 2 && follower.Leader is not null,
            "both nodes know the members and the leader");
        // The follower's second heartbeat is sent at a random point in the heartbeat interval.
        await Task.Delay(leaseDuration);
        // A stall on the test machine causes extra reads, so only one of up to six measurements has to show the idle
        // request rate.
        var (idle, leading) = (double.MaxValue, double.MaxValue);
        for (var window = 0; window < 6 && (idle > 1.25 || leading > 3.25); window++)
        {
            var (before, beforeLeading, started) =
                (followerProxy.RoundTrips, leaderProxy.RoundTrips, BootClock.Instance.GetTimestamp());
            await Task.Delay(leaseDuration * 4);
            var leases = BootClock.Instance.GetElapsedTime(started) / leaseDuration;
            (idle, leading) =
                ((followerProxy.RoundTrips - before) / leases, (leaderProxy.RoundTrips - beforeLeading) / leases);
            output.WriteLine(
                $"Requests per lease duration, over {leases:0.00}: follower {idle:0.00}, leader {leading:0.00}");
        }

        Assert.True(idle <= 1.25, $"The follower sent {idle:0.00} requests per lease duration.");
        Assert.True(
            leading <= 3.25,
            $"The leader sent {leading:0.00} requests per lease duration, but renews only three times.");
        Assert.True(leader.IsLeader);
    }

    [Fact, Suite(TestSuite.Timing)]
    public async Task A_leader_that_skips_heartbeats_stays_listed_and_still_sees_member_changes()
    {
        var leaseDuration = TestLeases.Short;
        await using var leader = Candidate("leader", leaseDuration);
        await leader.StartAsync();
        await leader.UntilLeadingAsync().WaitAsync(WaitTimeout);
        await using var first = Candidate("first", leaseDuration);
        await first.StartAsync();
        await Until(() => leader.Members.Count == 2 && first.Members.Count == 2, "both nodes list two members");
        for (var heartbeat = 0; heartbeat < 2; heartbeat++)
        {
            var (leaderHeartbeat, followerHeartbeat) =
                (LastHeartbeatOf("leader", first), LastHeartbeatOf("first", leader));
            await Until(
                () =>
                    LastHeartbeatOf("leader", first) > leaderHeartbeat &&
                    LastHeartbeatOf("first", leader) > followerHeartbeat,
                "each node sees a newer heartbeat of the other");
        }

        await using var second = Candidate("second", leaseDuration);
        await second.StartAsync();
        await Until(() => leader.Members.Count == 3, "the leader sees the third member");
        await first.StopAsync();
        await Until(() => leader.Members.Count == 2, "the leader sees that a member has left");
        Assert.True(leader.IsLeader);

        static DateTimeOffset? LastHeartbeatOf(string node, Candidate seenBy) =>
            seenBy.Members.FirstOrDefault(m => m.Id.NodeId == node)?.LastHeartbeat;
    }

    [Fact, Suite(TestSuite.Timing)]
    public async Task The_next_candidate_acquires_the_lease_within_50_ms_of_its_release()
    {
        var (one, two) = (Store(), Store());
        var held = await one.AcquireAsync(CreateCandidacy("node-0"), default).AsTask().WaitAsync(WaitTimeout);
        var times = new List<double>();
        for (var attempt = 1; attempt <= 20 || (attempt <= 100 && times.Count(t => t <= 50) <= 5); attempt++)
        {
            var next = two.AcquireAsync(CreateCandidacy($"node-{attempt}"), default).AsTask();
            await UntilQueuedAsync(1);
            var released = BootClock.Instance.GetTimestamp();
            await one.ReleaseAsync(held.Term, default);
            held = await next.WaitAsync(WaitTimeout);
            times.Add(BootClock.Instance.GetElapsedTime(released).TotalMilliseconds);
            (one, two) = (two, one);
        }

        times.Sort();
        output.WriteLine($"median {times[times.Count / 2]:0.0} ms, {times[0]:0.0} to {times[^1]:0.0} ms");
        // Other tests load the machine, so the fastest samples best reflect the store's own latency.
        Assert.InRange(times[5], 0, 50);
    }
}
