using AspireElection.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Tests.Postgres.SharedSessions;

/// <summary>
/// Tests sessions that hold the leases of many elections, and that those elections do not affect each other.
/// </summary>
[Collection(SharedSessionsPostgres.Name)]
public sealed class SharedSessionTests(PostgresServer server) : SharedSessionFacts(server)
{
    [Fact]
    public async Task One_session_holds_the_leases_of_a_hundred_elections()
    {
        var (store, elections) = (CreateStore(), Elections(100));
        var grants = await AcquireAll(store, elections, "node-1");
        Assert.Single(await HoldersOf(elections));
        await AssertAllAsync(RenewAnswer.Renewed, store, grants);
    }

    [Fact]
    public async Task An_unrenewed_lease_expires_although_another_election_keeps_its_session_alive()
    {
        var leaseDuration = TestLeases.Short;
        var (one, two) = (CreateStore(), CreateStore());
        var unrenewed = await Acquire(one, CandidacyFor(Election, "silent", leaseDuration));
        var other = await Acquire(one, CandidacyFor($"{Election}-other", "other", leaseDuration));
        var waiting = Acquire(two, CandidacyFor(Election, "next", leaseDuration));
        using var cadence = new PeriodicTimer(leaseDuration / 8, Clock);
        while (!waiting.IsCompleted && await cadence.WaitForNextTickAsync())
            Assert.Equal(RenewAnswer.Renewed, await Renew(one, other, leaseDuration));

        var next = await waiting;
        Assert.True(
            next.AnchoredAt >= unrenewed.AnchoredAt + leaseDuration.ToTicksOf(Clock),
            "The lease was acquired within the previous leader's trust window.");
        Assert.True(RenewRequests.ContainsKey($"{Election} silent"));
        Assert.Equal(RenewAnswer.Lost, await Renew(one, unrenewed, leaseDuration));
    }

    [Fact]
    public async Task Advisory_locks_do_not_stack_so_a_single_release_frees_the_lease()
    {
        var (one, two) = (CreateStore(), CreateStore());
        for (var round = 0; round < 5; round++)
        {
            // Several candidates of one process campaign for the same lease, and the server sees them as one session.
            var rivals = Enumerable.Range(0, 4).Select(n => Acquire(one, CandidacyFor(Election, $"node-{n}"))).ToList();
            var first = await Task.WhenAny(rivals);
            for (var remaining = 3; remaining > 0; remaining--)
            {
                Assert.Equal(1, rivals.Count(r => r.IsCompleted));
                await one.ReleaseAsync((await first).Term, CancellationToken.None);
                rivals.Remove(first);
                first = await Task.WhenAny(rivals).WaitAsync(WaitTimeout);
            }

            await one.ReleaseAsync((await first).Term, CancellationToken.None);
            var foreign = await Acquire(two, CandidacyFor(Election, "foreign"));
            Assert.Equal(RenewAnswer.Renewed, await Renew(two, foreign));
            await two.ReleaseAsync(foreign.Term, CancellationToken.None);
        }
    }

    [Fact]
    public async Task A_locked_row_delays_the_acquisition_only_in_its_own_election()
    {
        var store = CreateStore();
        var elections = Elections(10);
        foreach (var grant in await AcquireAll(store, elections, "node-0"))
            await store.ReleaseAsync(grant.Term, CancellationToken.None);
        await using var transaction =
            await LockAsync($"SELECT token FROM election_terms WHERE election = '{elections[0]}' FOR UPDATE");
        var held = Acquire(store, CandidacyFor(elections[0], "node-1"));
        var grants = await AcquireAll(store, elections.Skip(1), "node-1");
        await AssertAllAsync(RenewAnswer.Renewed, store, grants);
        Assert.False(held.IsCompleted, "The lease was acquired while its row was locked.");
        await transaction.RollbackAsync();
        await held;
    }

    [Fact]
    public async Task A_row_that_stays_locked_is_reported_and_never_blocks_the_session()
    {
        var store = CreateStore();
        var elections = Elections(2);
        var grants = await AcquireAll(store, elections, "node-1");
        var session = Assert.Single(await HoldersOf(elections));
        await store.ReleaseAsync(grants[0].Term, CancellationToken.None);
        await using var transaction =
            await LockAsync($"SELECT token FROM election_terms WHERE election = '{elections[0]}' FOR UPDATE");

        var acquisition = Acquire(store, CandidacyFor(elections[0], "node-1"));
        var wasBlocked = false;
        await Until(
            async () =>
            {
                wasBlocked |= await QueryScalarAsync<bool>("SELECT pg_blocking_pids($1) <> '{}'", session);
                return acquisition.IsCompleted;
            },
            "the acquisition fails");

        Assert.False(wasBlocked, "The session waited for the row, and could not renew its other lease meanwhile.");
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() => acquisition);
        Assert.Contains("another session holds the row lock", error.Message, StringComparison.Ordinal);
    }

    [Fact, AlsoTimed]
    public async Task A_locked_row_does_not_delay_the_release_of_other_leases()
    {
        // The lease in the locked row must otherwise expire.
        FailoverOnDisconnect = true;
        var (one, two, elections) = (CreateStore(), CreateStore(), Elections(10));
        var grants = await AcquireAll(one, elections, "node-1");
        var waiting = elections.Select(e => Acquire(two, CandidacyFor(e, "node-2"))).ToArray();
        await UntilRegistered(elections);
        await using var transaction =
            await LockAsync($"SELECT token FROM election_terms WHERE election = '{elections[0]}' FOR UPDATE");
        await Task.WhenAll(grants.Select(g => one.ReleaseAsync(g.Term, CancellationToken.None).AsTask()));
        await Task.WhenAll(waiting.Skip(1)).WaitAsync(TimingBounds.Limit(TimeSpan.FromSeconds(10)));
        Assert.False(waiting[0].IsCompleted, "The lease was acquired while its row was locked.");
        await transaction.RollbackAsync();
        await waiting[0];
    }
}
