using AspireElection.Faults.Harness;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Stores.Tests.Postgres;

/// <summary>The session that holds the seat: how its end is noticed, and what its leader can rely on.</summary>
[Collection(SharedPostgres.Name)]
public sealed class SessionTests(PostgresServer server) : PostgresFacts(server)
{
    [Fact]
    public async Task A_leader_whose_store_is_closed_is_told_and_one_that_resigns_is_not()
    {
        var store = NewStore();
        var (told, resignedIsTold) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), false);
        await Acquire(store, Stand("node-1", renewNow: told.SetResult));
        var resigns = new Candidacy($"{Election}-resigns", new CandidateId("node-1", "i"), Bound, renewNow: () => resignedIsTold = true);
        await store.ReleaseAsync((await Acquire(store, resigns)).Term, CancellationToken.None);
        await store.DisposeAsync();
        await told.Task.WaitAsync(Bound);
        Assert.False(resignedIsTold);
    }

    [Fact]
    public async Task A_seat_that_is_not_renewed_ends_after_the_lease()
    {
        var lease = TestLeases.Short;
        var store = NewStore();
        var doubted = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        var grant = await Acquire(store, Stand("node-1", lease, renewNow: () => doubted.SetResult(Clock.GetTimestamp())));
        var endedAt = await doubted.Task.WaitAsync(Bound);
        Assert.True(endedAt >= grant.AnchoredAt + lease.ToTicksOf(Clock), "ended while its leader still trusted in it");
        Assert.Equal(RenewAnswer.Lost, await Renew(store, grant, lease));
        await UntilSessionIsGone("node-1");
    }

    [Fact]
    public async Task A_silent_session_is_ended_by_the_server_after_the_lease()
    {
        var (lease, proxy) = (TestLeases.Short, Keep(new TcpProxy(Server.Port)));
        var grant = await Acquire(NewStore(Through(proxy)), Stand("node-1", lease));
        // Before its first renewal, and so that its process cannot give the seat back.
        proxy.BlackHole();
        await Acquire(NewStore(), Stand("node-2"));
        Assert.True(Since(grant.AnchoredAt) >= lease, "taken while its leader still trusted in it");
    }

    [Fact]
    public async Task Another_seat_does_not_shorten_a_lease_that_was_made_longer()
    {
        var (store, lease) = (NewStore(), TestLeases.Short);
        var doubted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var grant = await Acquire(store, Stand("node-1", lease, renewNow: doubted.SetResult));
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, grant));
        await store.ReleaseAsync((await Acquire(store, Stand("node-1", lease, election: $"{Election}-other"))).Term, CancellationToken.None);
        await Assert.ThrowsAsync<TimeoutException>(() => doubted.Task.WaitAsync(lease * 1.5));
    }

    [Fact]
    public async Task A_cancelled_acquire_leaves_the_line_and_no_session_behind()
    {
        var (leader, store) = (NewStore(), NewStore());
        await Acquire(leader, Stand("node-1"));
        using var cancelling = new CancellationTokenSource();
        var waiting = store.AcquireAsync(Stand("node-cancelled"), cancelling.Token).AsTask();
        await UntilWaiting(1);
        await cancelling.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.WaitAsync(Bound));
        await UntilWaiting(0);
        await UntilSessionIsGone("node-cancelled");
    }

    [Fact]
    public async Task A_session_holds_no_row_lock_and_no_transaction_open()
    {
        var grant = await Acquire(NewStore(), Stand("node-1"));
        await Until(async () => await AskAsync<string>(
            "SELECT state FROM pg_stat_activity JOIN election_terms ON pid = backend_pid WHERE token = $1", grant.Term.Token) == "idle", "it is idle");
    }
}
