namespace AspireElection.Conformance;

/// <summary>
/// The wait queue: each release hands the lease to one waiter, in queue order, and a waiter that leaves does not block
/// the others.
/// </summary>
public abstract partial class StoreConformance<TStore>
{
    [Fact]
    public async Task A_waiters_lease_starts_after_the_previous_leaders_release()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var leader = await Acquire(one, CreateCandidacy("node-1"));
        var waiting = Campaign(two, CreateCandidacy("node-2"));
        await UntilWaiting(1);
        var released = Clock.GetTimestamp();
        await Release(one, leader.Term);
        var grant = await waiting.WaitAsync(WaitTimeout);
        Assert.InRange(grant.AnchoredAt, released, Clock.GetTimestamp());
        // The grant can arrive before an observer is notified, so it must say whether the previous term was released.
        Assert.Equal(ReportsReleaseInGrant ? true : null, grant.PreviousTermReleased);
    }

    [Fact]
    public async Task Each_release_grants_the_lease_only_to_the_waiter_with_the_highest_priority()
    {
        SkipUnless(OrdersByPriority, "its queue is first in, first out");
        await AssertHandoverOrderAsync([("node-a", 1), ("node-b", 5), ("node-c", 3), ("node-d", 4), ("node-e", 2)],
            ["node-b", "node-d", "node-c", "node-e", "node-a"]);
    }

    [Fact]
    public async Task Waiters_with_equal_priority_acquire_the_lease_in_node_id_or_arrival_order()
    {
        string[] arrival = ["node-c", "node-B", "node-a", "node-b"];
        await AssertHandoverOrderAsync([.. arrival.Select(n => (n, 0))],
            BreaksTiesByNodeId ? ["node-B", "node-a", "node-b", "node-c"] : arrival);
    }

    [Fact]
    public async Task A_canceled_waiter_leaves_the_queue_and_does_not_block_the_next_waiter()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var leader = await Acquire(one, CreateCandidacy("node-1"));
        using var cancellation = new CancellationTokenSource();
        var leaving = two.AcquireAsync(CreateCandidacy("node-2", priority: 9), cancellation.Token).AsTask();
        var staying = Campaign(two, CreateCandidacy("node-3"));
        await UntilWaiting(2);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaving.WaitAsync(WaitTimeout));
        await UntilWaiting(1);
        await Release(one, leader.Term);
        Assert.Equal("node-3", (await staying.WaitAsync(WaitTimeout)).Term.Candidate.NodeId);
    }

    [Fact]
    public async Task A_waiter_canceled_at_the_moment_of_its_grant_does_not_block_the_next_waiter()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var three = await OpenStoreAsync();
        for (var round = 0; round < 15; round++)
        {
            var leader = await Acquire(one, CreateCandidacy("node-1"));
            using var cancellation = new CancellationTokenSource();
            var leaving = two.AcquireAsync(CreateCandidacy("node-2", priority: 9), cancellation.Token).AsTask();
            var staying = Campaign(three, CreateCandidacy("node-3"));
            await UntilWaiting(2);
            var releasing = Release(one, leader.Term);
            if (round % 3 == 0)
                await releasing;
            if (round % 3 == 1)
                await Task.Yield();
            await cancellation.CancelAsync();
            await releasing;
            try
            {
                await Release(two, (await leaving.WaitAsync(WaitTimeout)).Term);
            }
            catch (OperationCanceledException)
            {
                // The cancellation won the race. The canceled waiter must not leave a lease or a queue entry behind.
            }

            await Release(three, (await staying.WaitAsync(WaitTimeout)).Term);
        }
    }

    [Fact]
    public async Task An_acquire_that_is_canceled_before_it_starts_throws_and_leaves_the_lease_free()
    {
        var store = await OpenStoreAsync();
        using var canceled = new CancellationTokenSource();
        await canceled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => store.AcquireAsync(CreateCandidacy("node-1"), canceled.Token).AsTask().WaitAsync(WaitTimeout));
        await Campaign(store, CreateCandidacy("node-2")).WaitAsync(WaitTimeout);
    }

    /// <summary>
    /// Asserts the order in which waiters acquire the lease. A released lease is reserved for the next waiter only
    /// briefly, so a waiter that a busy machine stalls loses its turn. That is not a store defect, so such a run does
    /// not count.
    /// </summary>
    private Task AssertHandoverOrderAsync((string Node, int Priority)[] arrivals, string[] expected) =>
        RunUnlessStalledAsync(
            election => TryAssertHandoverOrderAsync(arrivals, expected, election),
            "a successor did not acquire the lease before its reservation expired");

    /// <returns>
    /// False if another waiter interfered, after a handover outlasted the reservation or by ending the new term.
    /// </returns>
    private async Task<bool> TryAssertHandoverOrderAsync(
        (string Node, int Priority)[] arrivals, string[] expected, string election)
    {
        var (one, two) = await OpenTwoStoresAsync();
        var holder = await Acquire(one, CreateCandidacy("node-0", election: election));
        var campaigns = new Dictionary<string, (IElectionStore Store, Task<Grant> Granted)>();
        foreach (var (node, priority) in arrivals)
        {
            var store = campaigns.Count % 2 == 0 ? one : two;
            campaigns[node] = (store, Campaign(store, CreateCandidacy(node, priority: priority, election: election)));
            await UntilWaiting(campaigns.Count, election);
        }

        var (releasing, term) = (one, holder.Term);
        var mayBeDeposed = false;
        foreach (var node in expected)
        {
            var released = Clock.GetTimestamp();
            await Release(releasing, term);
            var granted = await await Task.WhenAny(campaigns.Values.Select(c => c.Granted)).WaitAsync(WaitTimeout);
            var wasSlow = Clock.GetElapsedTime(released) > ReservationDuration;
            if (granted.Term.Candidate.NodeId != node && (wasSlow || mayBeDeposed))
                return false;

            // A deposed leader does not choose its successor.
            mayBeDeposed = wasSlow && RivalsCanEndNewTerm;
            Assert.Equal(node, granted.Term.Candidate.NodeId);
            (releasing, term) = (campaigns[node].Store, granted.Term);
            campaigns.Remove(node);
            Assert.DoesNotContain(campaigns.Values, c => c.Granted.IsCompleted);
            if (!await RenewContestedAsync(releasing, term))
                return false;

            await AfterHandoverAsync(election, campaigns.Count);
        }

        return true;
    }
}
