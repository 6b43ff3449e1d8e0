using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Postgres;

/// <summary>
/// Tests how many round trips an idle follower makes, and that the statements sent with its advisory lock wait do not
/// disrupt that wait.
/// </summary>
[Collection(SharedPostgres.Name)]
public sealed class FollowerTests(PostgresServer server, ITestOutputHelper output) : PostgresFacts(server)
{
    private const string LastHeartbeatSql =
        "SELECT last_heartbeat FROM node_records WHERE election = $1 AND id = 'follower'";

    [Fact, Suite(TestSuite.Timing)]
    public async Task With_default_settings_an_idle_follower_makes_one_round_trip_every_ten_seconds()
    {
        await using var proxy = new CountingProxy(Server.Port);
        await using var leader = new Candidate(Election, CreateStore(), new ElectionOptions { NodeId = "leader" });
        await leader.UntilLeadingAsync().WaitAsync(WaitTimeout);
        await using var follower =
            new Candidate(Election, CreateStore(Through(proxy)), new ElectionOptions { NodeId = "follower" });
        await follower.StartAsync();
        await UntilElapsedAsync(TimeSpan.FromSeconds(25));
        Assert.Equal(("leader", Role.Follower), (follower.Leader?.NodeId, follower.Role));
        var (before, lastHeartbeat, trips, requests) = (
            Clock.GetTimestamp(),
            await QueryScalarAsync<DateTime>(LastHeartbeatSql, Election),
            proxy.RoundTrips,
            proxy.Requests);
        for (var second = 0; second < 60; second++)
        {
            await UntilElapsedAsync(TimeSpan.FromSeconds(1));
            // The follower's heartbeats are served from a cache, so only its advisory lock waits show that the server
            // is responding.
            Assert.Equal(TimeSpan.Zero, follower.Core.StoreOutage);
        }

        var roundTrips = proxy.RoundTrips - trips;
        output.WriteLine($"{roundTrips} round trips in {Since(before).TotalSeconds:0.0} s");
        Assert.InRange(roundTrips, 5, 7);
        // These round trips only restart the advisory lock wait, and a handover benchmark must not count them as
        // requests.
        Assert.Equal(requests, proxy.Requests);
        // The follower's heartbeat is current, and it still sees the leader.
        Assert.InRange(
            await QueryScalarAsync<DateTime>(LastHeartbeatSql, Election) - lastHeartbeat,
            TimeSpan.FromSeconds(45),
            TimeSpan.FromSeconds(75));
        Assert.Equal(("leader", Role.Follower), (follower.Leader?.NodeId, follower.Role));
        Assert.Equal(2, follower.Members.Count);
        Assert.Null(follower.StoreError);

        // A priority change is sent to the server immediately.
        follower.Priority = -2;
        await Until(
            async () =>
                await QueryScalarAsync<int>(
                    "SELECT priority FROM node_records WHERE election = $1 AND id = 'follower'", Election) == -2,
            "the follower's new priority is recorded");
        await leader.ResignAsync();
        await Until(() => follower.IsLeader, "the follower leads");
        await Until(
            async () =>
                await QueryScalarAsync<string>(
                    "SELECT status FROM node_records WHERE election = $1 AND id = 'follower'", Election) == "leader",
            "the follower is listed as the leader");

        static async Task UntilElapsedAsync(TimeSpan duration)
        {
            using var elapsed = new PeriodicTimer(duration, Clock);
            await elapsed.WaitForNextTickAsync();
        }
    }

    [Fact]
    public async Task A_wait_that_expires_is_no_error_on_the_server()
    {
        await using var proxy = new CountingProxy(Server.Port);
        await HandOverAfterAnExpiredWaitAsync(proxy, Through(proxy));
        Assert.Equal(0, proxy.Errors);
    }

    [Fact]
    public async Task A_user_without_plpgsql_still_waits_for_the_lease()
    {
        var name = $"u{Guid.NewGuid():N}";
        await Server.QueryAsync($"CREATE DATABASE {name}");
        await CreateStore($"{Server.ConnectionString};Database={name}").ListAsync(Election, default);
        await Server.QueryAsync(
            $"CREATE USER {name} PASSWORD 'secret'; GRANT ALL ON ALL TABLES IN SCHEMA public TO {name}; " +
            "REVOKE USAGE ON LANGUAGE plpgsql FROM PUBLIC",
            name);
        await using var proxy = new CountingProxy(Server.Port);
        await HandOverAfterAnExpiredWaitAsync(
            proxy, $"{Through(proxy)};Database={name};Username={name};Password=secret");
    }

    [Fact]
    public async Task An_advisory_lock_wait_that_times_out_is_restarted_in_the_same_session()
    {
        const string Session = "SELECT pid FROM pg_stat_activity WHERE application_name = 'AspireElection 0 follower'";
        const string Waiting = $"{Session} AND wait_event = 'advisory'";
        await Acquire(CreateStore(), CreateCandidacy("leader"));
        _ = Acquire(CreateStore(), CreateCandidacy("follower"));
        await Until(
            async () => await QueryScalarAsync<long>($"SELECT count(*) FROM ({Waiting}) AS w") == 1,
            "the follower is waiting");
        var (session, since) = (await QueryScalarAsync<int>(Session), Clock.GetTimestamp());
        var waits = new HashSet<DateTime>();
        while ((waits.Count < 3 || Since(since) < WaitStatement.MaxDuration * 2) &&
            Since(since) < WaitStatement.MaxDuration * 3)
        {
            waits.Add(
                await QueryScalarAsync<DateTime>(
                    "SELECT max(query_start) FROM pg_stat_activity WHERE pid = $1", session));
            using var moment = new PeriodicTimer(TimeSpan.FromMilliseconds(200), Clock);
            await moment.WaitForNextTickAsync();
        }

        Assert.InRange(waits.Count, 3, int.MaxValue);
        await Until(
            async () => await QueryScalarAsync<long>($"SELECT count(*) FROM ({Waiting}) AS w") == 1,
            "the follower is still waiting");
        Assert.Equal(session, await QueryScalarAsync<int>(Session));
    }

    [Fact]
    public async Task Waiting_followers_do_not_make_a_concurrent_index_build_time_out()
    {
        var table = $"t{Guid.NewGuid():N}";
        await Server.QueryAsync($"CREATE TABLE {table} (id int)");
        await Acquire(CreateStore(), CreateCandidacy("leader"));
        _ = Acquire(CreateStore(), CreateCandidacy("first"));
        _ = Acquire(CreateStore(), CreateCandidacy("second"));
        await UntilWaiting(2);
        await using var connection = new Npgsql.NpgsqlConnection($"{Server.ConnectionString};Pooling=false");
        await connection.OpenAsync();
        await connection.RunAsync([new("SET lock_timeout = '3s'")], default);

        for (var index = 0; index < 5; index++)
            await connection.RunAsync([new($"CREATE INDEX CONCURRENTLY ON {table} (id)")], default);

        const string ValidIndexes = "SELECT count(*) FROM pg_index WHERE indrelid::regclass::text = $1 AND indisvalid";
        Assert.Equal(5, await QueryScalarAsync<long>(ValidIndexes, table));
    }

    [Fact]
    public async Task A_waiting_candidate_sends_its_heartbeat_with_its_lock_wait_statement()
    {
        var (store, candidacy) = (CreateStore(), CreateCandidacy("follower", failoverOnDisconnect: true));
        var leader = await Acquire(CreateStore(), CreateCandidacy("leader"));
        await SendHeartbeatAsync(store, candidacy);
        var lastHeartbeat = await QueryScalarAsync<DateTime>(LastHeartbeatSql, Election);
        var waiting = Acquire(store, candidacy);
        await UntilWaiting(1);
        await Until(
            async () => await QueryScalarAsync<DateTime>(LastHeartbeatSql, Election) > lastHeartbeat,
            "the follower's heartbeat is updated");
        await TerminateHolderAsync();
        Assert.True((await waiting).Term.Token > leader.Term.Token);
    }

    [Theory, AlsoTimed]
    [InlineData("LOCK TABLE node_records IN ACCESS EXCLUSIVE MODE")]
    [InlineData("SELECT FROM node_records FOR UPDATE")]
    public async Task A_waiter_whose_heartbeat_is_blocked_still_waits_and_acquires_the_lease(string lockSql)
    {
        var (store, candidacy) = (CreateStore(), CreateCandidacy("follower", failoverOnDisconnect: true));
        await Acquire(CreateStore(), CreateCandidacy("leader"));
        await SendHeartbeatAsync(store, candidacy);
        await using var transaction = await LockAsync(lockSql);
        var waiting = Acquire(store, candidacy);
        await UntilWaiting(1);
        var freed = Clock.GetTimestamp();
        await TerminateHolderAsync();
        await waiting;
        TimingBounds.AssertAtMost(TimeSpan.FromSeconds(5), Since(freed), "The failover");
    }

    private async Task SendHeartbeatAsync(PostgresStore store, Candidacy candidacy) =>
        await store.HeartbeatAsync(
            new Member(Election, candidacy.Id, Role.Candidate, 0, null, 0), CancellationToken.None)
            .AsTask()
            .WaitAsync(WaitTimeout);

    private async Task HandOverAfterAnExpiredWaitAsync(CountingProxy proxy, string connectionString)
    {
        await using var leader = new Candidate(Election, CreateStore(connectionString), new() { NodeId = "one" });
        await leader.UntilLeadingAsync().WaitAsync(WaitTimeout);
        await using var follower = new Candidate(Election, CreateStore(connectionString), new() { NodeId = "two" });
        var leading = follower.UntilLeadingAsync();
        await Until(() => proxy.RoundTrips > proxy.Requests, "a wait has expired");
        Assert.Null(follower.StoreError);
        await leader.ResignAsync();
        await leading.WaitAsync(WaitStatement.MaxDuration / 2);
    }
}
