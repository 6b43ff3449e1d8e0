using AspireElection.Stores.Postgres;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Tests.Machine;
using AspireElection.Workers;
using Npgsql;

namespace AspireElection.Stores.Tests.Postgres;

/// <summary>A candidate in line behind a leader of an older version, and before a follower of that version. Both are bare sessions here.</summary>
[Collection(SharedPostgres.Name)]
public sealed class OldLockTests(PostgresServer server) : PostgresFacts(server)
{
    private const string Resign = "SELECT pg_advisory_unlock_all()";

    private long Key => SeatKey.OfOlder(Election);

    private string InLine => $"SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted AND (classid::bigint << 32 | objid::bigint) = {Key}";

    [Fact]
    public async Task A_candidate_succeeds_an_old_leader_and_excludes_an_old_follower_until_it_resigns()
    {
        var (leader, store) = (await OldLeaderAsync(), NewStore());
        var campaign = AcquireOnceBack(store, () => Stand("new"));
        await Until(async () => await AskAsync<long>(InLine) == 1, "the candidate waits");
        Assert.False(campaign.IsCompleted);
        await leader.RunAsync([new(Resign)], Ending);
        var grant = await campaign;

        var follower = (await OpenAsync()).RunAsync([new($"SELECT pg_advisory_lock({Key})")], Ending);
        await Until(async () => await AskAsync<long>(InLine) == 1, "the old follower waits");
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, grant));
        Assert.False(follower.IsCompleted);

        await store.ReleaseAsync(grant.Term, Ending);
        await follower.WaitAsync(Bound);
    }

    [Fact]
    [FullTier]
    public async Task It_has_its_turn_and_keeps_the_old_follower_out_until_it_resigns()
    {
        var (leader, store) = (await OldLeaderAsync(), NewStore());
        var campaign = Acquire(store, Stand("new"));
        var follower = Task.CompletedTask;
        // A turn lasts a quarter of a second: on a busy machine one may be missed, and the old follower leads.
        for (var round = 0; round < 3 && !campaign.IsCompleted; round++)
        {
            (var next, follower) = await OldFollowerBehindAsync();
            await leader.RunAsync([new(Resign)], Ending);
            await Task.WhenAny(campaign, follower);
            leader = next;
        }

        Assert.False(follower.IsCompleted, "the old follower came first");
        var grant = await campaign;
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, grant));
        Assert.Equal(1, await AskAsync<long>(InLine));

        await store.ReleaseAsync(grant.Term, Ending);
        await follower.WaitAsync(Bound);
        // The lock was given back, and did not merely end with its session.
        Assert.Equal(1, await AskAsync<long>("SELECT count(*) FROM election_terms JOIN pg_stat_activity ON pid = backend_pid WHERE election = $1", Election));
    }

    [Fact, FullTier]
    public async Task It_stands_in_line_anew_after_the_longest_wait()
    {
        const string Waits = "SELECT max(query_start) FROM pg_stat_activity WHERE application_name = 'AspireElection 0 patient' AND wait_event = 'advisory'";
        var leader = await OldLeaderAsync();
        var campaign = Campaign(NewStore(), Stand("patient"));
        await Until(async () => await AskAsync<long>(InLine) == 1, "it waits");
        var (since, session) = (await AskAsync<DateTime>(Waits), await AskAsync<int>(InLine.Replace("count(*)", "pid", StringComparison.Ordinal)));
        await Until(async () => await AskAsync<object>(Waits) is DateTime again && again > since, "it waits anew");

        await leader.RunAsync([new(Resign)], Ending);
        await campaign.WaitAsync(Bound);
        Assert.Equal(session, await AskAsync<int>("SELECT backend_pid FROM election_terms WHERE election = $1", Election));
    }

    [Fact]
    public async Task A_turn_in_which_the_seat_is_refused_goes_on()
    {
        var leader = await OldLeaderAsync();
        var campaign = Campaign(NewStore(), Stand("new"));
        var (_, follower) = await OldFollowerBehindAsync();

        await leader.RunAsync([new("BEGIN"), new($"SELECT FROM election_terms WHERE election = '{Election}' FOR UPDATE"), new(Resign)], Ending);
        await follower.WaitAsync(Bound);
        Assert.False(campaign.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_frozen_candidate_loses_its_turn()
    {
        var leader = await OldLeaderAsync();
        var frozen = Keep(new WorkerProcess($"--store postgres --lock-name {Election} --lease-duration 60s", $"ConnectionStrings__postgres={Server.ConnectionString}"));
        await frozen.ListensAsync();
        var (_, follower) = await OldFollowerBehindAsync();

        Signal.Send(frozen.Id, Signal.Stop);
        await Until(() => LinuxProcess.IsStopped(frozen.Id), "it stands still");
        await leader.RunAsync([new(Resign)], Ending);
        await follower.WaitAsync(Bound);
    }

    private async Task<NpgsqlConnection> OldLeaderAsync()
    {
        var store = NewStore();
        await store.ReleaseAsync((await Acquire(store, Stand("first"))).Term, Ending);
        var leader = await OpenAsync();
        await leader.RunAsync([new($"SELECT pg_advisory_lock({Key})"), new($"UPDATE election_terms SET token = token + 1, lock_key = {Key} WHERE election = '{Election}'")], Ending);
        return leader;
    }

    private async Task<(NpgsqlConnection Session, Task Granted)> OldFollowerBehindAsync()
    {
        await Until(async () => await AskAsync<long>(InLine) == 1, "the candidate waits");
        var session = await OpenAsync();
        var granted = session.RunAsync([new($"SELECT pg_advisory_lock({Key})")], Ending);
        await Until(async () => await AskAsync<long>(InLine) == 2, "the old follower waits behind it");
        return (session, granted);
    }

    private async Task<NpgsqlConnection> OpenAsync()
    {
        var session = Keep(new NpgsqlConnection($"{Server.ConnectionString};Pooling=false"));
        await session.OpenAsync(Ending);
        return session;
    }
}
