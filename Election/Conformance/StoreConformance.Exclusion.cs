namespace AspireElection.Conformance;

/// <summary>Mutual exclusion: only one term holds the lease at a time, and only until the lease expires.</summary>
public abstract partial class StoreConformance<TStore>
{
    [Fact]
    public async Task The_store_kind_is_a_single_lowercase_word() =>
        Assert.Matches("^[a-z]+$", (await OpenStoreAsync()).Kind);

    [Fact]
    public async Task A_free_lease_is_granted_immediately_with_a_start_time_inside_the_acquire_call()
    {
        var store = await OpenStoreAsync();
        var candidacy = CreateCandidacy("node-1");
        var before = Clock.GetTimestamp();
        var grant = await Campaign(store, candidacy).WaitAsync(WaitTimeout);
        Assert.InRange(grant.AnchoredAt, before, Clock.GetTimestamp());
        Assert.Equal(new Term(Election, candidacy.Id, grant.Term.Token), grant.Term);
        Assert.InRange(grant.Term.Token, 1, FencingToken.Max);
    }

    [Fact]
    public async Task A_waiter_is_not_granted_the_lease_until_the_leaders_last_renewal_expires()
    {
        var (one, two) = await OpenTwoStoresAsync();
        await RunUnlessStalledAsync(
            election => TryRenewThenExpireAsync(one, two, ShortLease * 2, election),
            "a renewal was delayed by a whole lease duration");
    }

    /// <returns>False if the test process stalled for a whole lease duration, so the leader missed a renewal.</returns>
    private async Task<bool> TryRenewThenExpireAsync(
        IElectionStore one, IElectionStore two, TimeSpan leaseDuration, string election)
    {
        var leader = await Acquire(one, CreateCandidacy("node-1", leaseDuration: leaseDuration, election: election));
        var waiting =
            Campaign(two, CreateCandidacy("node-2", priority: 9, leaseDuration: leaseDuration, election: election));
        var sentAt = leader.AnchoredAt;
        using var timer = new PeriodicTimer(leaseDuration / 8, Clock);
        while (Clock.GetTimestamp() < leader.AnchoredAt + Ticks(leaseDuration * 1.5))
        {
            await timer.WaitForNextTickAsync();
            var previousSentAt = sentAt;
            sentAt = Clock.GetTimestamp();
            var result = await Renew(one, leader.Term, leaseDuration);
            var hasTwoLeaders = result == RenewAnswer.Renewed && waiting.IsCompletedSuccessfully;
            if (Clock.GetTimestamp() >= previousSentAt + Ticks(leaseDuration - ClockTolerance))
            {
                // The lease may have expired, but the last renewal before the stall must still have been honored.
                AssertNotBefore(
                    previousSentAt + Ticks(leaseDuration),
                    (await waiting.WaitAsync(WaitTimeout + leaseDuration)).AnchoredAt);
                return false;
            }

            Assert.Equal(RenewAnswer.Renewed, result);
            Assert.False(hasTwoLeaders, "Two candidates hold the lease.");
        }

        var next = await waiting.WaitAsync(WaitTimeout + leaseDuration);
        AssertNotBefore(sentAt + Ticks(leaseDuration), next.AnchoredAt);
        Assert.True(next.Term.Token > leader.Term.Token);
        return true;
    }

    [Fact]
    public async Task A_leader_that_stops_renewing_keeps_the_lease_until_it_expires_and_then_loses_it()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var unresponsive = await Acquire(one, CreateCandidacy("node-1", leaseDuration: ShortLease));
        var next = await Acquire(two, CreateCandidacy("node-2", leaseDuration: ShortLease));
        AssertNotBefore(unresponsive.AnchoredAt + Ticks(ShortLease), next.AnchoredAt);
        Assert.Equal(RenewAnswer.Lost, await Renew(one, unresponsive.Term, ShortLease));
    }

    [Fact]
    public async Task An_expired_term_cannot_renew_or_release_the_successors_lease()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var unresponsive = await Acquire(one, CreateCandidacy("node-1", leaseDuration: ShortLease));
        var next = await Acquire(two, CreateCandidacy("node-2"));
        Assert.Equal(RenewAnswer.Lost, await Renew(one, unresponsive.Term));
        await Release(one, unresponsive.Term);
        Assert.Equal(RenewAnswer.Renewed, await Renew(two, next.Term));
    }

    [Fact]
    public async Task Two_incarnations_of_one_node_never_hold_the_lease_at_the_same_time()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var first = await Acquire(one, CreateCandidacy("node-1"));
        var second = Campaign(two, CreateCandidacy("node-1", priority: 9));
        await UntilWaiting(1);
        Assert.Equal(RenewAnswer.Renewed, await Renew(one, first.Term));
        Assert.False(second.IsCompleted, "Two incarnations hold the lease.");
        await Release(one, first.Term);
        var next = await second.WaitAsync(WaitTimeout);
        Assert.Equal(RenewAnswer.Lost, await Renew(one, first.Term));
        Assert.Equal(RenewAnswer.Renewed, await Renew(two, next.Term));
    }

    [Fact]
    public async Task Exactly_one_of_twenty_racing_candidates_acquires_the_lease()
    {
        IElectionStore[] stores =
            [await OpenStoreAsync(), await OpenStoreAsync(), await OpenStoreAsync(), await OpenStoreAsync()];
        var start = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var racing = stores.SelectMany((store, s) => Enumerable.Range(0, 5).Select(async n =>
        {
            var candidacy = CreateCandidacy($"node-{s}-{n}");
            await start.Task;
            for (var attempt = 1; ; attempt++)
            {
                try
                {
                    return await Campaign(store, candidacy);
                }
                catch (StoreUnavailableException) when (attempt < 5)
                {
                    // The burst can overload a small server. A real candidate campaigns again too.
                }
            }
        })).ToList();
        start.SetResult();
        await UntilWaiting(19);
        var granted = await Task.WhenAny(racing).WaitAsync(WaitTimeout);
        Assert.All(racing, r => Assert.Equal(r == granted, r.IsCompleted));
    }

    [Fact]
    public async Task Terms_never_overlap_and_fencing_tokens_increase_when_candidates_repeatedly_compete()
    {
        IElectionStore[] stores = [await OpenStoreAsync(), await OpenStoreAsync(), await OpenStoreAsync()];
        var holders = 0;
        var last = 0L;
        var lostTerms = 0;
        var candidates = Enumerable.Range(0, 6).Select(CompeteAsync).ToList();

        // Each handover has a separate timeout, because 60 of them take long on a store that polls slowly.
        while (candidates.Count > 0)
        {
            var seen = Volatile.Read(ref last);
            await Until(
                () => candidates.Exists(c => c.IsCompleted) || Volatile.Read(ref last) != seen, "the next term starts");
            // A failed candidate keeps its lease, so waiting for the others would hide its failure behind a timeout.
            foreach (var ended in candidates.FindAll(c => c.IsCompleted))
            {
                await ended;
                candidates.Remove(ended);
            }
        }

        Assert.True(lostTerms <= 6, $"Rivals ended {lostTerms} of 60 terms.");

        async Task CompeteAsync(int node)
        {
            var store = stores[node % stores.Length];
            for (var cycle = 0; cycle < 10; cycle++)
            {
                var grant = await Campaign(store, CreateCandidacy($"node-{node}", priority: cycle % 3));
                Assert.Equal(1, Interlocked.Increment(ref holders));
                Assert.True(
                    grant.Term.Token > Interlocked.Exchange(ref last, grant.Term.Token),
                    "The fencing token did not increase.");
                if (!await RenewContestedAsync(store, grant.Term))
                    Interlocked.Increment(ref lostTerms);
                Interlocked.Decrement(ref holders);
                await Release(store, grant.Term);
            }
        }
    }
}
