using AspireElection.Faults.Harness;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Stores.Tests.Postgres;

/// <summary>Tests the session that holds a lease: how its end is detected, and what its leader can rely on.</summary>
[Collection(SharedPostgres.Name)]
public sealed class SessionTests(PostgresServer server) : PostgresFacts(server)
{
    [Fact]
    public async Task Disposing_the_store_notifies_a_current_leader_but_not_one_that_has_resigned()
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
    public async Task An_unrenewed_lease_ends_after_the_lease_duration()
    {
        var lease = TestLeases.Short;
        var store = NewStore();
        var doubted = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        var grant = await Acquire(store, Stand("node-1", lease, renewNow: () => doubted.SetResult(Clock.GetTimestamp())));
        var endedAt = await doubted.Task.WaitAsync(Bound);
        Assert.True(endedAt >= grant.AnchoredAt + lease.ToTicksOf(Clock), "The lease ended within the leader's trust window.");
        Assert.Equal(RenewAnswer.Lost, await Renew(store, grant, lease));
        await UntilSessionIsGone("node-1");
    }

    [Fact]
    public async Task The_server_ends_an_unresponsive_session_after_the_lease_duration()
    {
        var (lease, proxy) = (TestLeases.Short, Keep(new TcpProxy(Server.Port)));
        var grant = await Acquire(NewStore(Through(proxy)), Stand("node-1", lease));
        // Drop the traffic before the first renewal, so that the process cannot release the lease either.
        proxy.BlackHole();
        await Acquire(NewStore(), Stand("node-2"));
        Assert.True(Since(grant.AnchoredAt) >= lease, "The lease was acquired within the previous leader's trust window.");
    }

    [Fact]
    public async Task Acquiring_another_lease_does_not_shorten_an_extended_lease_duration()
    {
        var (store, lease) = (NewStore(), TestLeases.Short);
        var doubted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var grant = await Acquire(store, Stand("node-1", lease, renewNow: doubted.SetResult));
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, grant));
        await store.ReleaseAsync((await Acquire(store, Stand("node-1", lease, election: $"{Election}-other"))).Term, CancellationToken.None);
        await Assert.ThrowsAsync<TimeoutException>(() => doubted.Task.WaitAsync(lease * 1.5));
    }

    [Fact]
    public async Task A_canceled_acquisition_leaves_the_queue_and_closes_its_session()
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
    public async Task A_session_that_holds_a_lease_has_no_row_lock_or_open_transaction()
    {
        var grant = await Acquire(NewStore(), Stand("node-1"));
        await Until(async () => await AskAsync<string>(
            "SELECT state FROM pg_stat_activity JOIN election_terms ON pid = backend_pid WHERE token = $1", grant.Term.Token) == "idle", "the session is idle");
    }
}
