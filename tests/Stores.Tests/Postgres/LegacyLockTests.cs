using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>
/// Tests a candidate that is queued between a leader and a follower of an older version. Plain sessions simulate both
/// old nodes.
/// </summary>
[Collection(SharedPostgres.Name)]
public sealed class LegacyLockTests(PostgresServer server) : PostgresFacts(server)
{
    private const string Resign = "SELECT pg_advisory_unlock_all()";

    private long Key => AdvisoryLockKeys.LegacyKeyFor(Election);

    private string CountQueuedSql =>
        "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted AND (classid::bigint << 32 | " +
        $"objid::bigint) = {Key}";

    [Fact]
    public async Task A_candidate_succeeds_an_old_version_leader_and_blocks_old_version_followers_until_it_resigns()
    {
        var (leader, store) = (await StartOldLeaderAsync(), CreateStore());
        var campaign = AcquireWhenAvailable(store, () => CreateCandidacy("new"));
        await Until(async () => await QueryScalarAsync<long>(CountQueuedSql) == 1, "the candidate waits");
        Assert.False(campaign.IsCompleted);
        await leader.RunAsync([new(Resign)], TestCancellation);
        var grant = await campaign;

        var follower = (await OpenAsync()).RunAsync([new($"SELECT pg_advisory_lock({Key})")], TestCancellation);
        await Until(async () => await QueryScalarAsync<long>(CountQueuedSql) == 1, "the old follower waits");
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, grant));
        Assert.False(follower.IsCompleted);

        await store.ReleaseAsync(grant.Term, TestCancellation);
        await follower.WaitAsync(WaitTimeout);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_queued_candidate_acquires_the_lease_before_an_old_version_follower_and_blocks_it(
        bool ownsPartition)
    {
        var (leader, store) = (await StartOldLeaderAsync(), CreateStore());
        if (ownsPartition)
        {
            var node = CreateCandidacy("new", election: $"{Election}..relay..0");
            await Acquire(store, new(node.Election, node.Id, node.LeaseDuration) { IsForSideElection = true });
        }

        var campaign = Acquire(store, CreateCandidacy("new"));
        var follower = Task.CompletedTask;
        // The legacy lock is reserved for the candidate for 250 ms. On a busy machine the candidate may miss that
        // reservation, and then the old-version follower leads.
        for (var round = 0; round < 3 && !campaign.IsCompleted; round++)
        {
            (var next, follower) = await QueueOldFollowerAsync();
            await leader.RunAsync([new(Resign)], TestCancellation);
            await Task.WhenAny(campaign, follower);
            leader = next;
        }

        Assert.False(follower.IsCompleted, "The old follower acquired the lock first.");
        var grant = await campaign;
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, grant));
        Assert.Equal(1, await QueryScalarAsync<long>(CountQueuedSql));

        await store.ReleaseAsync(grant.Term, TestCancellation);
        await follower.WaitAsync(WaitTimeout);
        // The session is still open, so the lock was released explicitly.
        Assert.Equal(
            1,
            await QueryScalarAsync<long>(
                "SELECT count(*) FROM election_terms JOIN pg_stat_activity ON pid = backend_pid WHERE election = $1",
                Election));
    }

    [Fact]
    public async Task Old_version_nodes_see_the_priority_of_a_waiter_whose_store_served_another_election_first()
    {
        await StartOldLeaderAsync();
        var store = CreateStore();
        await Acquire(store, CreateCandidacy("new", election: $"{Election}.migrations"));

        _ = Campaign(store, CreateCandidacy("new", priority: 7));

        await Until(async () => await QueryScalarAsync<long>(CountQueuedSql) == 1, "the candidate waits");
        Assert.Equal(
            "AspireElection 7 new",
            await QueryScalarAsync<string>(
                "SELECT application_name FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE NOT granted AND " +
                $"(classid::bigint << 32 | objid::bigint) = {Key}"));
    }

    [Fact]
    public async Task A_wait_for_the_legacy_lock_that_times_out_is_restarted_in_the_same_session()
    {
        const string WaitStartSql =
            "SELECT max(query_start) FROM pg_stat_activity WHERE application_name = 'AspireElection 0 patient' AND " +
            "wait_event = 'advisory'";
        var leader = await StartOldLeaderAsync();
        var campaign = Campaign(CreateStore(), CreateCandidacy("patient"));
        await Until(async () => await QueryScalarAsync<long>(CountQueuedSql) == 1, "the candidate is waiting");
        var (since, session) = (
            await QueryScalarAsync<DateTime>(WaitStartSql),
            await QueryScalarAsync<int>(CountQueuedSql.Replace("count(*)", "pid", StringComparison.Ordinal)));
        await Until(
            async () => await QueryScalarAsync<object>(WaitStartSql) is DateTime again && again > since,
            "the candidate has restarted its wait");

        await leader.RunAsync([new(Resign)], TestCancellation);
        await campaign.WaitAsync(WaitTimeout);
        Assert.Equal(
            session,
            await QueryScalarAsync<int>("SELECT backend_pid FROM election_terms WHERE election = $1", Election));
    }

    [Fact]
    public async Task A_reserved_lock_passes_to_an_old_version_follower_if_the_candidate_cannot_acquire_the_lease()
    {
        var leader = await StartOldLeaderAsync();
        var campaign = Campaign(CreateStore(), CreateCandidacy("new"));
        var (_, follower) = await QueueOldFollowerAsync();

        await leader.RunAsync(
            [new("BEGIN"), new($"SELECT FROM election_terms WHERE election = '{Election}' FOR UPDATE"), new(Resign)],
            TestCancellation);
        await follower.WaitAsync(WaitTimeout);
        Assert.False(campaign.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_lock_reserved_for_a_frozen_candidate_passes_to_an_old_version_follower()
    {
        var leader = await StartOldLeaderAsync();
        var frozen = DisposeAfterTest(new WorkerProcess(
            $"--store postgres --lock-name {Election} --lease-duration 60s",
            $"ConnectionStrings__postgres={Server.ConnectionString}"));
        await frozen.WaitUntilListeningAsync();
        var (_, follower) = await QueueOldFollowerAsync();

        Signal.Send(frozen.Id, Signal.Stop);
        await Until(() => LinuxProcess.IsStopped(frozen.Id), "the worker is frozen");
        await leader.RunAsync([new(Resign)], TestCancellation);
        await follower.WaitAsync(WaitTimeout);
    }

    private async Task<NpgsqlConnection> StartOldLeaderAsync()
    {
        var store = CreateStore();
        await store.ReleaseAsync((await Acquire(store, CreateCandidacy("first"))).Term, TestCancellation);
        var leader = await OpenAsync();
        await leader.RunAsync(
            [
                new($"SELECT pg_advisory_lock({Key})"),
                new($"UPDATE election_terms SET token = token + 1, lock_key = {Key} WHERE election = '{Election}'"),
            ],
            TestCancellation);
        return leader;
    }

    private async Task<(NpgsqlConnection Session, Task Granted)> QueueOldFollowerAsync()
    {
        await Until(async () => await QueryScalarAsync<long>(CountQueuedSql) == 1, "the candidate waits");
        var session = await OpenAsync();
        var granted = session.RunAsync([new($"SELECT pg_advisory_lock({Key})")], TestCancellation);
        await Until(
            async () => await QueryScalarAsync<long>(CountQueuedSql) == 2,
            "the old follower waits behind the candidate");
        return (session, granted);
    }

    private async Task<NpgsqlConnection> OpenAsync()
    {
        var session = DisposeAfterTest(new NpgsqlConnection($"{Server.ConnectionString};Pooling=false"));
        await session.OpenAsync(TestCancellation);
        return session;
    }
}
