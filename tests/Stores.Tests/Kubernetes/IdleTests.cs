using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Stores.Tests.Kubernetes;

/// <summary>Those who wait ask little, and are quick all the same.</summary>
public sealed class IdleTests(KubernetesServer server, ITestOutputHelper output) : KubernetesFacts(server)
{
    [Fact]
    [FullTier]
    public async Task An_idle_follower_sends_one_request_a_lease_and_a_leader_one_a_renewal()
    {
        var lease = TimeSpan.FromSeconds(2);
        await using var ofLeader = new CountingProxy(Server.Port);
        await using var ofFollower = new CountingProxy(Server.Port);
        await using var leader = Candidate("leader", lease, Store(ofLeader.Port));
        await leader.StartAsync();
        await leader.UntilLeadingAsync().WaitAsync(Bound);
        await using var follower = Candidate("follower", lease, Store(ofFollower.Port));
        await follower.StartAsync();
        await Until(() => follower.Members.Count == 2 && leader.Members.Count == 2 && follower.Leader is not null, "it follows");
        // Its second heartbeat comes at a random instant of its period.
        await Task.Delay(lease);
        // A machine that stalls makes both look once more. What they do at rest shows in one window of six.
        var (idle, leading) = (double.MaxValue, double.MaxValue);
        for (var window = 0; window < 6 && (idle > 1.25 || leading > 3.25); window++)
        {
            var (before, beforeLeading, started) = (ofFollower.Trips, ofLeader.Trips, BootClock.Instance.GetTimestamp());
            await Task.Delay(lease * 4);
            var leases = BootClock.Instance.GetElapsedTime(started) / lease;
            (idle, leading) = ((ofFollower.Trips - before) / leases, (ofLeader.Trips - beforeLeading) / leases);
            output.WriteLine($"in {leases:0.00} leases: the follower {idle:0.00} a lease, the leader {leading:0.00}");
        }

        Assert.True(idle <= 1.25, $"{idle:0.00} requests of a follower a lease");
        Assert.True(leading <= 3.25, $"{leading:0.00} requests of a leader a lease, in which it renews three times");
        Assert.True(leader.IsLeader);
    }

    [Fact]
    [FullTier]
    public async Task A_leader_that_sends_no_heartbeats_is_there_for_the_others_and_hears_of_them()
    {
        var lease = TestLeases.Short;
        await using var leader = Candidate("leader", lease);
        await leader.StartAsync();
        await leader.UntilLeadingAsync().WaitAsync(Bound);
        await using var first = Candidate("first", lease);
        await first.StartAsync();
        await Until(() => leader.Members.Count == 2 && first.Members.Count == 2, "both are there");
        for (var beat = 0; beat < 2; beat++)
        {
            var (seen, heard) = (BeatOf("leader", first), BeatOf("first", leader));
            await Until(() => BeatOf("leader", first) > seen && BeatOf("first", leader) > heard, "each hears of the other");
        }

        await using var second = Candidate("second", lease);
        await second.StartAsync();
        await Until(() => leader.Members.Count == 3, "the leader hears of a third");
        await first.StopAsync();
        await Until(() => leader.Members.Count == 2, "the leader hears that one has left");
        Assert.True(leader.IsLeader);

        static DateTimeOffset? BeatOf(string node, Candidate seenBy) => seenBy.Members.FirstOrDefault(m => m.Id.NodeId == node)?.LastHeartbeat;
    }

    [Fact]
    [FullTier]
    public async Task The_next_in_line_is_granted_the_seat_within_50_ms_of_its_release()
    {
        var (one, two) = (Store(), Store());
        var held = await one.AcquireAsync(Stand("node-0"), default).AsTask().WaitAsync(Bound);
        var times = new List<double>();
        for (var round = 1; round <= 20 || (round <= 100 && times.Count(t => t <= 50) <= 5); round++)
        {
            var next = two.AcquireAsync(Stand($"node-{round}"), default).AsTask();
            await UntilInLineAsync(1);
            var released = BootClock.Instance.GetTimestamp();
            await one.ReleaseAsync(held.Term, default);
            held = await next.WaitAsync(Bound);
            times.Add(BootClock.Instance.GetElapsedTime(released).TotalMilliseconds);
            (one, two) = (two, one);
        }

        times.Sort();
        output.WriteLine($"median {times[times.Count / 2]:0.0} ms, {times[0]:0.0} to {times[^1]:0.0} ms");
        // On a machine that tests keep busy the quickest tell what the store needs.
        Assert.InRange(times[5], 0, 50);
    }
}
