using AspireElection.Stores.Postgres;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Workers;
using Npgsql;

namespace AspireElection.Stores.Tests.Postgres;

/// <summary>A candidate in line behind a leader of an older version, and before a follower of that version. Both are bare sessions here.</summary>
[Collection(SharedPostgres.Name)]
public sealed class OldLockTests(PostgresServer server) : PostgresFacts(server)
{
    private long Key => SeatKey.OfOlder(Election);

    private string InLine => $"SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted AND (classid::bigint << 32 | objid::bigint) = {Key}";

    [Fact]
    public async Task It_has_its_turn_and_keeps_the_old_follower_out_until_it_resigns()
    {
        var (leader, store) = (await OldLeaderAsync(), NewStore());
        var campaign = Acquire(store, Stand("new"));
        var follower = await OldFollowerBehindAsync();

        await leader.RunAsync([new("SELECT pg_advisory_unlock_all()")], Ending);
        var grant = await campaign;
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, grant));
        Assert.Equal(1, await AskAsync<long>(InLine));

        await store.ReleaseAsync(grant.Term, Ending);
        await follower.WaitAsync(Bound);
    }

    [Fact]
    public async Task A_turn_in_which_the_seat_is_refused_goes_on()
    {
        var leader = await OldLeaderAsync();
        var campaign = Campaign(NewStore(), Stand("new"));
        var follower = await OldFollowerBehindAsync();

        await leader.RunAsync([new("BEGIN"), new($"SELECT FROM election_terms WHERE election = '{Election}' FOR UPDATE"), new("SELECT pg_advisory_unlock_all()")], Ending);
        await follower.WaitAsync(Bound);
        Assert.False(campaign.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_frozen_candidate_loses_its_turn()
    {
        var leader = await OldLeaderAsync();
        var frozen = Keep(new WorkerProcess($"--store postgres --lock-name {Election} --lease-duration 60s", $"ConnectionStrings__postgres={Server.ConnectionString}"));
        await frozen.ListensAsync();
        var follower = await OldFollowerBehindAsync();

        Signal.Send(frozen.Id, Signal.Stop);
        await leader.RunAsync([new("SELECT pg_advisory_unlock_all()")], Ending);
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

    /// <summary>The task that it answers ends when that follower is granted the lock.</summary>
    private async Task<Task> OldFollowerBehindAsync()
    {
        await Until(async () => await AskAsync<long>(InLine) == 1, "the candidate waits");
        var granted = (await OpenAsync()).RunAsync([new($"SELECT pg_advisory_lock({Key})")], Ending);
        await Until(async () => await AskAsync<long>(InLine) == 2, "the old follower waits behind it");
        return granted;
    }

    private async Task<NpgsqlConnection> OpenAsync()
    {
        var session = Keep(new NpgsqlConnection($"{Server.ConnectionString};Pooling=false"));
        await session.OpenAsync(Ending);
        return session;
    }
}
