using AspireElection.Stores.Tests.Servers;
using AspireElection.Workers;

namespace AspireElection.Stores.Tests.Postgres;

/// <summary>Waiters that are dead or frozen, as processes of their own, ahead of a live one.</summary>
[Collection(SharedPostgres.Name)]
public sealed class GraceTests(PostgresServer server) : PostgresFacts(server)
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Dead_waiters_leave_the_line_and_frozen_ones_cost_a_grace_each_and_not_a_lease()
    {
        var store = NewStore();
        var leader = await Acquire(store, Stand("leader", Lease * 2));
        await using var one = Worker("frozen-1");
        await using var two = Worker("frozen-2");
        await using var three = Worker("dead");
        await Wait.UntilAsync(async () => await CountWaitingAsync() == 3, "the workers start and wait in the queue", within: Lease);

        // Within the time of a check of the connection, far below that after which a waiter queues again.
        var killed = Clock.GetTimestamp();
        Signal.Send(three.Id, Signal.Kill);
        await UntilWaiting(2);
        Assert.InRange(Since(killed), TimeSpan.Zero, TimeSpan.FromSeconds(6));

        Signal.Send(one.Id, Signal.Stop);
        Signal.Send(two.Id, Signal.Stop);
        var waiting = Acquire(store, Stand("now-alive"));
        await UntilWaiting(3);
        var released = Clock.GetTimestamp();
        await store.ReleaseAsync(leader.Term, CancellationToken.None);
        var next = await waiting;
        Assert.Equal("now-alive", next.Term.Candidate.NodeId);
        Assert.True(Since(released) >= TimeSpan.FromMilliseconds(190), "The frozen candidates were not given their turns.");
        TimingBounds.AssertAtMost(TimeSpan.FromSeconds(5), Since(released), "The handover past two frozen candidates");

        // Who missed its turn stands again, and is granted the next.
        Signal.Send(one.Id, Signal.Continue);
        Signal.Send(two.Id, Signal.Continue);
        await UntilWaiting(2);
        await store.ReleaseAsync(next.Term, CancellationToken.None);
        await Until(() => one.BecameLeader || two.BecameLeader, "one that missed its turn leads");
    }

    [Fact]
    [FullTier]
    public async Task A_waiter_queues_again_after_ten_seconds_so_that_it_does_not_hold_back_vacuum()
    {
        const string Oldest = "SELECT coalesce(max(age(backend_xmin)), 0) FROM pg_stat_activity WHERE application_name = 'AspireElection 0 waiter'";
        var store = NewStore();
        var leader = await Acquire(store, Stand("leader"));
        var waiting = Acquire(NewStore(), Stand("waiter"));
        await Until(async () => await AskAsync<long>("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'AspireElection 0 waiter' AND wait_event = 'advisory'") == 1, "it waits");
        await AskAsync<object>("CREATE TABLE IF NOT EXISTS grace_tests (id int); SELECT 1");
        for (var write = 0; write < 50; write++)
            await AskAsync<object>("INSERT INTO grace_tests VALUES (1) RETURNING id");
        Assert.True(await AskAsync<int>(Oldest) >= 50);
        await Until(async () => await AskAsync<int>(Oldest) < 50 && await CountWaitingAsync() == 1, "it queued again");
        await store.ReleaseAsync(leader.Term, CancellationToken.None);
        await waiting;
    }

    [Fact]
    public async Task A_table_that_somebody_keeps_locked_does_not_keep_a_seat_that_is_given_back()
    {
        var store = NewStore();
        var leader = await Acquire(store, Stand("leader"));
        var waiting = Acquire(store, Stand("waiter"));
        await UntilWaiting(1);
        await using var transaction = await LockAsync("LOCK TABLE election_terms IN ACCESS EXCLUSIVE MODE");
        var released = store.ReleaseAsync(leader.Term, CancellationToken.None).AsTask();
        await released.WaitAsync(Bound);
        Assert.False(waiting.IsCompleted, "it took a term whose table was locked");
        await transaction.RollbackAsync();
        await waiting;
    }

    [Fact]
    public async Task A_term_that_is_given_back_is_marked_for_who_comes_later()
    {
        var store = NewStore();
        var leader = await Acquire(store, Stand("leader"));
        await store.ReleaseAsync(leader.Term, CancellationToken.None);
        await store.DisposeAsync();
        Assert.True((await Acquire(NewStore(), Stand("later"))).GivenBack);
    }

    [Fact]
    public async Task A_rehearsal_leaves_no_row()
    {
        var store = NewStore();
        await Acquire(store, Stand("leader"));
        _ = Acquire(store, Stand("waiter"));
        await UntilWaiting(1);
        Assert.Equal(0L, await AskAsync<long>("SELECT count(*) FROM election_terms WHERE election LIKE 'AspireElection rehearsal%'"));
    }

    private WorkerProcess Worker(string node) => new(
        $"--node-id {node} --lock-name {Election} --lease-duration {Lease.TotalSeconds}s", $"ConnectionStrings__postgres={Server.ConnectionString}");
}
