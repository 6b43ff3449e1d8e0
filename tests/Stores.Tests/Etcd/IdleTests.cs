using AspireElection.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Tests.Etcd;

/// <summary>Checks that waiting candidates send few requests.</summary>
public sealed class IdleTests(EtcdServer server, ITestOutputHelper output) : EtcdTests(server)
{
    [Fact, Suite(TestSuite.Timing)]
    public async Task An_idle_follower_sends_at_most_three_requests_per_lease_duration_including_heartbeats()
    {
        const int Leases = 6;
        var leaseDuration = TimeSpan.FromSeconds(2);
        await using var leader =
            new Candidate(Election, Store(), new ElectionOptions { NodeId = "leader", LeaseDuration = leaseDuration });
        await leader.UntilLeadingAsync().WaitAsync(WaitTimeout);
        await using var proxy = await GrpcProxy.StartAsync(Server.ConnectionString);
        await using var follower = new Candidate(
            Election, Store(proxy.Address), new ElectionOptions { NodeId = "follower", LeaseDuration = leaseDuration });
        await follower.StartAsync();
        await UntilQueueLength(2);
        await Until(
            () => follower.Members.Count == 2 && follower.Leader is not null,
            "the follower sees the leader and both members");
        // The follower's second heartbeat is sent at a random point in the heartbeat interval.
        await Task.Delay(leaseDuration);
        // A stalled machine causes an extra read, so the idle request rate only has to hold in one of three
        // measurements.
        var rate = double.MaxValue;
        for (var window = 0; window < 3 && rate > 3; window++)
        {
            var (before, started) = (proxy.Requests.Count, BootClock.Instance.GetTimestamp());
            await Task.Delay(leaseDuration * Leases);
            var leases = BootClock.Instance.GetElapsedTime(started) / leaseDuration;
            rate = (proxy.Requests.Count - before) / leases;
            output.WriteLine(string.Join(' ', proxy.Requests.Skip(before).Select(a => a.Method)));
            output.WriteLine(
                $"{proxy.Requests.Count - before} requests in {leases:0.00} lease durations: " +
                $"{rate:0.00} per lease duration");
        }

        Assert.True(rate <= 3, $"{rate:0.00} requests per lease duration in the last of three windows");
        Assert.True(leader.IsLeader);
        Assert.Equal("leader", follower.Leader?.NodeId);
    }

    [Fact]
    public async Task A_process_watches_the_terms_of_all_its_elections_over_one_stream()
    {
        await using var proxy = await GrpcProxy.StartAsync(Server.ConnectionString);
        var store = Store(proxy.Address);
        List<IAsyncEnumerator<Sighting>> watching = [];
        for (var i = 0; i < 5; i++)
        {
            watching.Add(store.ObserveAsync($"{Election}-{i}", TestCancellation).GetAsyncEnumerator());
            Assert.True(await watching[i].MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        }

        // Expect one read per election, and one watch.
        await Until(() => proxy.Requests.Count >= 6, "the watch is open");
        Assert.Equal(6, proxy.Requests.Count);
        foreach (var observer in watching)
        {
            var next = observer.MoveNextAsync().AsTask();
            await Store().AcquireAsync(
                new Candidacy(
                    $"{Election}-{watching.IndexOf(observer)}",
                    new CandidateId("n", Guid.NewGuid().ToString("N")),
                    TimeSpan.FromMinutes(1)),
                TestCancellation);
            Assert.True(await next.WaitAsync(WaitTimeout));
            Assert.Equal("n", observer.Current.Leader?.NodeId);
        }

        Assert.Equal(6, proxy.Requests.Count);
    }
}
