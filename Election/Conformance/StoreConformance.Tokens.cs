namespace AspireElection.Conformance;

/// <summary>
/// Fencing tokens and data loss: tokens increase even if the store loses its data, and a candidate does not acquire a
/// lease that it knows is still held.
/// </summary>
public abstract partial class StoreConformance<TStore>
{
    [Fact]
    public async Task Fencing_tokens_increase_from_term_to_term()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var last = 0L;
        for (var cycle = 0; cycle < 10; cycle++)
        {
            var store = cycle % 2 == 0 ? one : two;
            var grant = await Acquire(store, CreateCandidacy($"node-{cycle % 3}"));
            Assert.InRange(grant.Term.Token, last + 1, FencingToken.Max);
            last = grant.Term.Token;
            await Release(store, grant.Term);
        }
    }

    [Fact]
    public async Task A_granted_fencing_token_and_all_later_ones_exceed_the_highest_that_the_candidate_has_seen()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var informed = CreateCandidacy("node-1");
        var seen = GetFutureToken();
        informed.SawToken(seen);
        var first = await Acquire(one, informed);
        Assert.InRange(first.Term.Token, seen + 1, FencingToken.Max);
        await Release(one, first.Term);
        var second = await Acquire(two, CreateCandidacy("node-2"));
        Assert.True(
            second.Term.Token > first.Term.Token, "A candidate that had seen no token was granted a stale one.");
    }

    [Fact]
    public async Task Fencing_tokens_keep_increasing_after_the_store_loses_its_data()
    {
        SkipUnless(Wipe is not null, "it cannot lose its data");
        var before = await Acquire(await OpenStoreAsync(), CreateCandidacy("node-1"));
        await Wipe!();
        var after = await Acquire(await OpenStoreAsync(), CreateCandidacy("node-2"));
        Assert.True(after.Term.Token > before.Term.Token);
        await Wipe!();
        var informed = CreateCandidacy("node-3");
        var seen = GetFutureToken();
        informed.SawToken(seen);
        Assert.True((await Acquire(await OpenStoreAsync(), informed)).Term.Token > seen);
    }

    [Fact]
    public async Task A_term_from_before_a_data_loss_cannot_renew_once_a_new_term_has_started()
    {
        SkipUnless(Wipe is not null, "it cannot lose its data");
        var (one, two) = await OpenTwoStoresAsync();
        var before = await Acquire(one, CreateCandidacy("node-1"));
        await Wipe!();
        var after = await Acquire(two, CreateCandidacy("node-2"));
        // The data loss may have broken the old leader's connection. An unknown outcome is acceptable, because it does
        // not count as a renewal.
        try
        {
            Assert.Equal(RenewAnswer.Lost, await Renew(one, before.Term));
            await Release(one, before.Term);
        }
        catch (StoreUnavailableException)
        {
            // The store reports that the outcome of the old leader's renewal or release is unknown.
        }

        Assert.Equal(RenewAnswer.Renewed, await Renew(two, after.Term));
    }

    [Fact]
    public async Task After_a_data_loss_a_candidate_waits_until_the_lease_that_it_observed_expires()
    {
        SkipUnless(Wipe is not null, "it cannot lose its data");
        var held = await Acquire(await OpenStoreAsync(), CreateCandidacy("node-1"));
        await Wipe!();
        var informed = CreateCandidacy("node-2");
        var expiresAt = Clock.GetTimestamp() + Ticks(ShortLease);
        informed.Saw(new Sighting(LeaderOf(held), expiresAt));
        informed.Saw(new Sighting(null, 0));
        var next = await Campaign(await OpenStoreAsync(), informed).WaitAsync(WaitTimeout + ShortLease);
        AssertNotBefore(expiresAt, next.AnchoredAt);
        Assert.True(next.Term.Token > held.Term.Token);
    }

    [Fact]
    public async Task After_a_data_loss_releasing_a_later_term_does_not_end_the_wait_for_the_lost_lease()
    {
        SkipUnless(Wipe is not null, "it cannot lose its data");
        var held = await Acquire(await OpenStoreAsync(), CreateCandidacy("node-1"));
        await Wipe!();
        var informed = CreateCandidacy("node-3");
        var expiresAt = Clock.GetTimestamp() + Ticks(ShortLease);
        informed.Saw(new Sighting(LeaderOf(held), expiresAt));
        var store = await OpenStoreAsync();
        // The newcomer never observed the term that the store lost, so it acquires the lease immediately.
        var newcomer = await Acquire(store, CreateCandidacy("node-2"));
        informed.Saw(new Sighting(LeaderOf(newcomer), expiresAt));
        await Release(store, newcomer.Term);
        informed.Saw(new Sighting(null, 0, Released: true));
        AssertNotBefore(
            expiresAt,
            (await Campaign(await OpenStoreAsync(), informed).WaitAsync(WaitTimeout + ShortLease)).AnchoredAt);
    }

    [Fact]
    public async Task A_lease_observed_as_held_is_acquired_immediately_once_the_store_shows_its_release()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var held = await Acquire(one, CreateCandidacy("node-1"));
        var informed = CreateCandidacy("node-2");
        informed.Saw(new Sighting(LeaderOf(held), Clock.GetTimestamp() + Ticks(LongLease)));
        await Release(one, held.Term);
        await Campaign(two, informed).WaitAsync(WaitTimeout);
    }

    private static Leader LeaderOf(Grant grant) => new(
        grant.Term.Candidate.NodeId,
        grant.Term.Candidate.Incarnation,
        null,
        grant.Term.Token,
        DateTimeOffset.UnixEpoch);

    /// <summary>Returns a fencing token higher than any that a store could derive from today's clock.</summary>
    private static long GetFutureToken() =>
        (DateTime.UtcNow.Date.AddDays(2) - DateTime.UnixEpoch).Ticks / 10;
}
