using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests the session that holds a lease: how its end is detected, and what its leader can rely on.</summary>
[Collection(SharedPostgres.Name)]
public sealed class SessionTests(PostgresServer server) : PostgresFacts(server)
{
    [Fact]
    public async Task Disposing_the_store_notifies_a_current_leader_but_not_one_that_has_resigned()
    {
        var store = CreateStore();
        var (notified, wasResignedNotified) =
            (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), false);
        await Acquire(store, CreateCandidacy("node-1", renewNow: notified.SetResult));
        var resigning = new Candidacy(
            $"{Election}-resigns",
            new CandidateId("node-1", "i"),
            WaitTimeout,
            renewNow: () => wasResignedNotified = true);
        await store.ReleaseAsync((await Acquire(store, resigning)).Term, CancellationToken.None);
        await store.DisposeAsync();
        await notified.Task.WaitAsync(WaitTimeout);
        Assert.False(wasResignedNotified);
    }

    [Fact]
    public async Task An_unrenewed_lease_ends_after_the_lease_duration()
    {
        var leaseDuration = TestLeases.Short;
        var store = CreateStore();
        var renewRequested = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        var grant = await Acquire(
            store,
            CreateCandidacy("node-1", leaseDuration, renewNow: () => renewRequested.SetResult(Clock.GetTimestamp())));
        var endedAt = await renewRequested.Task.WaitAsync(WaitTimeout);
        Assert.True(
            endedAt >= grant.AnchoredAt + leaseDuration.ToTicksOf(Clock),
            "The lease ended within the leader's trust window.");
        Assert.Equal(RenewAnswer.Lost, await Renew(store, grant, leaseDuration));
        await UntilSessionIsGone("node-1");
    }

    [Fact]
    public async Task The_server_ends_an_unresponsive_session_after_the_lease_duration()
    {
        var (leaseDuration, proxy) = (TestLeases.Short, DisposeAfterTest(new TcpProxy(Server.Port)));
        var grant = await Acquire(CreateStore(Through(proxy)), CreateCandidacy("node-1", leaseDuration));
        // Drop the traffic before the first renewal, so that the process cannot release the lease either.
        proxy.BlackHole();
        await Acquire(CreateStore(), CreateCandidacy("node-2"));
        Assert.True(
            Since(grant.AnchoredAt) >= leaseDuration,
            "The lease was acquired within the previous leader's trust window.");
    }

    [Fact]
    public async Task Acquiring_another_lease_does_not_shorten_an_extended_lease_duration()
    {
        var (store, leaseDuration) = (CreateStore(), TestLeases.Short);
        var renewRequested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var grant = await Acquire(store, CreateCandidacy("node-1", leaseDuration, renewNow: renewRequested.SetResult));
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, grant));
        await store.ReleaseAsync(
            (await Acquire(store, CreateCandidacy("node-1", leaseDuration, election: $"{Election}-other"))).Term,
            CancellationToken.None);
        await Assert.ThrowsAsync<TimeoutException>(() => renewRequested.Task.WaitAsync(leaseDuration * 1.5));
    }

    [Fact]
    public async Task A_canceled_acquisition_leaves_the_queue_and_closes_its_session()
    {
        var (leader, store) = (CreateStore(), CreateStore());
        await Acquire(leader, CreateCandidacy("node-1"));
        using var cancelling = new CancellationTokenSource();
        var waiting = store.AcquireAsync(CreateCandidacy("node-cancelled"), cancelling.Token).AsTask();
        await UntilWaiting(1);
        await cancelling.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.WaitAsync(WaitTimeout));
        await UntilWaiting(0);
        await UntilSessionIsGone("node-cancelled");
    }

    [Fact]
    public async Task A_session_that_holds_a_lease_has_no_row_lock_or_open_transaction()
    {
        var grant = await Acquire(CreateStore(), CreateCandidacy("node-1"));
        await Until(async () => await QueryScalarAsync<string>(
            "SELECT state FROM pg_stat_activity JOIN election_terms ON pid = backend_pid WHERE token = $1",
            grant.Term.Token) == "idle", "the session is idle");
    }
}
