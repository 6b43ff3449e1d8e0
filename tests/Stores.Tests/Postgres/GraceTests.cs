using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Postgres;

/// <summary>
/// Tests the handover to a live waiter that is queued behind dead or frozen worker processes, and the release of a
/// lease.
/// </summary>
[Collection(SharedPostgres.Name)]
public sealed class GraceTests(PostgresServer server) : PostgresFacts(server)
{
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(60);

    [Fact, AlsoTimed]
    public async Task Dead_waiters_leave_the_queue_and_each_frozen_one_delays_the_handover_only_briefly()
    {
        var store = CreateStore();
        var leader = await Acquire(store, CreateCandidacy("leader", LeaseDuration * 2));
        await using var one = StartWorker("frozen-1");
        await using var two = StartWorker("frozen-2");
        await using var three = StartWorker("dead");
        await Wait.UntilAsync(
            async () => await CountWaitingAsync() == 3,
            "the workers start and wait in the queue",
            within: LeaseDuration);

        // The server notices the killed waiter within the connection check interval, well before a waiter would restart
        // its lock wait.
        var killed = Clock.GetTimestamp();
        Signal.Send(three.Id, Signal.Kill);
        await UntilWaiting(2);
        Assert.InRange(Since(killed), TimeSpan.Zero, TimeSpan.FromSeconds(6));

        Signal.Send(one.Id, Signal.Stop);
        Signal.Send(two.Id, Signal.Stop);
        var waiting = Acquire(store, CreateCandidacy("now-alive"));
        await UntilWaiting(3);
        var released = Clock.GetTimestamp();
        await store.ReleaseAsync(leader.Term, CancellationToken.None);
        var next = await waiting;
        Assert.Equal("now-alive", next.Term.Candidate.NodeId);
        Assert.True(
            Since(released) >= TimeSpan.FromMilliseconds(190),
            "The frozen candidates were not given their head starts.");
        TimingBounds.AssertAtMost(TimeSpan.FromSeconds(5), Since(released), "The handover past two frozen candidates");

        // The candidates that were frozen during their turn queue again, and one of them acquires the next term.
        Signal.Send(one.Id, Signal.Continue);
        Signal.Send(two.Id, Signal.Continue);
        await UntilWaiting(2);
        await store.ReleaseAsync(next.Term, CancellationToken.None);
        await Until(() => one.BecameLeader || two.BecameLeader, "a resumed worker leads");
    }

    [Fact]
    public async Task A_waiter_renews_its_snapshot_so_that_it_does_not_hold_back_vacuum()
    {
        const string Oldest =
            "SELECT coalesce(max(age(backend_xmin)), 0) FROM pg_stat_activity WHERE application_name = " +
            "'AspireElection 0 waiter'";
        var store = CreateStore();
        var leader = await Acquire(store, CreateCandidacy("leader"));
        var waiting = Acquire(CreateStore(), CreateCandidacy("waiter"));
        await Until(
            async () =>
                await QueryScalarAsync<long>(
                    "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'AspireElection 0 waiter' AND " +
                    "wait_event = 'advisory'") == 1,
            "the candidate is waiting");
        await QueryScalarAsync<object>("CREATE TABLE IF NOT EXISTS grace_tests (id int); SELECT 1");
        for (var write = 0; write < 50; write++)
            await QueryScalarAsync<object>("INSERT INTO grace_tests VALUES (1) RETURNING id");
        await Until(
            async () => await QueryScalarAsync<int>(Oldest) < 50 && await CountWaitingAsync() == 1,
            "the candidate has restarted its wait");
        await store.ReleaseAsync(leader.Term, CancellationToken.None);
        await waiting;
    }

    [Fact]
    public async Task A_locked_table_does_not_block_the_release_of_a_lease()
    {
        var store = CreateStore();
        var leader = await Acquire(store, CreateCandidacy("leader"));
        var waiting = Acquire(store, CreateCandidacy("waiter", failoverOnDisconnect: true));
        await UntilWaiting(1);
        await using var transaction = await LockAsync("LOCK TABLE election_terms IN ACCESS EXCLUSIVE MODE");
        var released = store.ReleaseAsync(leader.Term, CancellationToken.None).AsTask();
        await released.WaitAsync(WaitTimeout);
        Assert.False(waiting.IsCompleted, "The waiter acquired the lease while the table was locked.");
        await transaction.RollbackAsync();
        await waiting;
    }

    [Fact]
    public async Task A_later_candidate_sees_that_the_previous_term_was_released()
    {
        var store = CreateStore();
        var leader = await Acquire(store, CreateCandidacy("leader"));
        await store.ReleaseAsync(leader.Term, CancellationToken.None);
        await store.DisposeAsync();
        Assert.True((await Acquire(CreateStore(), CreateCandidacy("later"))).PreviousTermReleased);
    }

    [Fact]
    public async Task The_warm_up_leaves_no_row_in_the_terms_table()
    {
        var store = CreateStore();
        await Acquire(store, CreateCandidacy("leader"));
        _ = Acquire(store, CreateCandidacy("waiter"));
        await UntilWaiting(1);
        Assert.Equal(
            0L,
            await QueryScalarAsync<long>(
                "SELECT count(*) FROM election_terms WHERE election LIKE 'AspireElection rehearsal%'"));
    }

    private WorkerProcess StartWorker(string node) => new(
        $"--node-id {node} --lock-name {Election} --lease-duration {LeaseDuration.TotalSeconds}s",
        $"ConnectionStrings__postgres={Server.ConnectionString}");
}
