using AspireElection.Stores.Postgres;
using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Stores.Tests.Postgres;

/// <summary>What a follower that only waits costs, and that saying more with a wait does not harm the wait.</summary>
[Collection(SharedPostgres.Name)]
public sealed class FollowerTests(PostgresServer server, ITestOutputHelper output) : PostgresFacts(server)
{
    private const string Beat = "SELECT last_heartbeat FROM node_records WHERE election = $1 AND id = 'follower'";

    [Fact]
    [FullTier]
    public async Task At_default_settings_an_idle_follower_does_one_round_trip_in_ten_seconds()
    {
        await using var proxy = new CountingProxy(Server.Port);
        await using var leader = new Candidate(Election, NewStore(), new ElectionOptions { NodeId = "leader" });
        await leader.UntilLeadingAsync().WaitAsync(Bound);
        await using var follower = new Candidate(Election, NewStore(Through(proxy)), new ElectionOptions { NodeId = "follower" });
        await follower.StartAsync();
        await UntilElapsedAsync(TimeSpan.FromSeconds(25));
        Assert.Equal(("leader", Role.Follower), (follower.Leader?.NodeId, follower.Role));
        var (before, beat, trips, asked) = (Clock.GetTimestamp(), await AskAsync<DateTime>(Beat, Election), proxy.Trips, proxy.Asked);
        for (var second = 0; second < 60; second++)
        {
            await UntilElapsedAsync(TimeSpan.FromSeconds(1));
            // Its heartbeats are answered from memory: that the server answers is known by the waits alone.
            Assert.Equal(TimeSpan.Zero, follower.StoreOutage);
        }

        var done = proxy.Trips - trips;
        output.WriteLine($"{done} round trips in {Since(before).TotalSeconds:0.0} s");
        Assert.InRange(done, 5, 7);
        // Waits that begin anew: what a benchmark of hand-overs must not count.
        Assert.Equal(asked, proxy.Asked);
        // It is seen to be alive, and sees that its leader is.
        Assert.InRange(await AskAsync<DateTime>(Beat, Election) - beat, TimeSpan.FromSeconds(45), TimeSpan.FromSeconds(75));
        Assert.Equal(("leader", Role.Follower), (follower.Leader?.NodeId, follower.Role));
        Assert.Equal(2, follower.Members.Count);
        Assert.Null(follower.StoreTrouble);

        // What changes is said at once.
        follower.Priority = -2;
        await Until(async () => await AskAsync<int>("SELECT priority FROM node_records WHERE election = $1 AND id = 'follower'", Election) == -2, "its priority is known");
        await leader.ResignAsync();
        await Until(() => follower.IsLeader, "it leads");
        await Until(async () => await AskAsync<string>("SELECT status FROM node_records WHERE election = $1 AND id = 'follower'", Election) == "leader", "it is listed as leader");

        static async Task UntilElapsedAsync(TimeSpan duration)
        {
            using var elapsed = new PeriodicTimer(duration, Clock);
            await elapsed.WaitForNextTickAsync();
        }
    }

    [Fact]
    [FullTier]
    public async Task A_wait_that_took_too_long_begins_anew_in_the_same_session()
    {
        const string Waiting = "SELECT pid FROM pg_stat_activity WHERE application_name = 'AspireElection 0 follower' AND wait_event = 'advisory'";
        await Acquire(NewStore(), Stand("leader"));
        _ = Acquire(NewStore(), Stand("follower"));
        await Until(async () => await AskAsync<long>($"SELECT count(*) FROM ({Waiting}) AS w") == 1, "it waits");
        var (session, since) = (await AskAsync<int>(Waiting), Clock.GetTimestamp());
        var waits = new HashSet<DateTime>();
        while ((waits.Count < 3 || Since(since) < WaitStatement.Longest * 2) && Since(since) < WaitStatement.Longest * 3)
        {
            waits.Add(await AskAsync<DateTime>("SELECT max(query_start) FROM pg_stat_activity WHERE pid = $1", session));
            using var moment = new PeriodicTimer(TimeSpan.FromMilliseconds(200), Clock);
            await moment.WaitForNextTickAsync();
        }

        Assert.InRange(waits.Count, 3, int.MaxValue);
        await Until(async () => await AskAsync<long>($"SELECT count(*) FROM ({Waiting}) AS w") == 1, "it still waits");
        Assert.Equal(session, await AskAsync<int>(Waiting));
    }

    [Fact]
    public async Task A_waiter_says_with_its_wait_that_it_is_here()
    {
        var (store, standing) = (NewStore(), Stand("follower"));
        var leader = await Acquire(NewStore(), Stand("leader"));
        await SayAsync(store, standing);
        var said = await AskAsync<DateTime>(Beat, Election);
        var waiting = Acquire(store, standing);
        await UntilWaiting(1);
        await Until(async () => await AskAsync<DateTime>(Beat, Election) > said, "it is seen to be here");
        await TerminateHolderAsync();
        Assert.True((await waiting).Term.Token > leader.Term.Token);
    }

    [Theory]
    [InlineData("LOCK TABLE node_records IN ACCESS EXCLUSIVE MODE")]
    [InlineData("SELECT FROM node_records FOR UPDATE")]
    public async Task A_waiter_that_cannot_say_so_waits_all_the_same_and_is_granted_the_seat(string block)
    {
        var (store, standing) = (NewStore(), Stand("follower"));
        await Acquire(NewStore(), Stand("leader"));
        await SayAsync(store, standing);
        await using var transaction = await LockAsync(block);
        var waiting = Acquire(store, standing);
        await UntilWaiting(1);
        var freed = Clock.GetTimestamp();
        await TerminateHolderAsync();
        await waiting;
        TimingBounds.AssertAtMost(TimeSpan.FromSeconds(5), Since(freed), "The failover");
    }

    private async Task SayAsync(PostgresStore store, Candidacy standing) =>
        await store.HeartbeatAsync(new Member(Election, standing.Id, Role.Candidate, 0, null, 0), CancellationToken.None).AsTask().WaitAsync(Bound);
}
