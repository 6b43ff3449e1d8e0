namespace AspireElection.Conformance;

/// <summary>Term identity: a renewal or a release affects only the exact term that it names.</summary>
public abstract partial class StoreConformance<TStore>
{
    [Fact]
    public async Task Renewing_a_released_term_returns_Lost()
    {
        var store = await OpenStoreAsync();
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await Release(store, grant.Term);
        Assert.Equal(RenewAnswer.Lost, await Renew(store, grant.Term));
    }

    [Fact]
    public async Task Renewing_a_term_that_was_never_granted_returns_Lost_and_releasing_it_has_no_effect()
    {
        var store = await OpenStoreAsync();
        var neverGranted = new Term(Election, new CandidateId("node-1", "never"), 7);
        Assert.Equal(RenewAnswer.Lost, await Renew(store, neverGranted));
        await Release(store, neverGranted);
        await Acquire(store, CreateCandidacy("node-1"));
    }

    [Fact]
    public async Task An_older_term_cannot_renew_or_release_a_newer_term_of_the_same_candidate()
    {
        var store = await OpenStoreAsync();
        var candidacy = CreateCandidacy("node-1");
        var older = await Acquire(store, candidacy);
        await Release(store, older.Term);
        var newer = await Acquire(store, candidacy);
        Assert.Equal(RenewAnswer.Lost, await Renew(store, older.Term));
        await Release(store, older.Term);
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, newer.Term));
    }

    [Theory]
    [InlineData("node-1", "other")]
    [InlineData("node-2", "mine")]
    [InlineData("NODE-1", "mine")]
    [InlineData("node-1", "MINE")]
    public async Task Another_candidate_cannot_renew_or_release_the_lease_with_the_holders_fencing_token(
        string node, string incarnation)
    {
        var (one, two) = await OpenTwoStoresAsync();
        var held = await Acquire(one, CreateCandidacy("node-1", incarnation: "mine"));
        var foreign = held.Term with { Candidate = new CandidateId(node, incarnation) };
        foreach (var store in (IElectionStore[])[one, two])
        {
            Assert.Equal(RenewAnswer.Lost, await Renew(store, foreign));
            await Release(store, foreign);
            Assert.Equal(RenewAnswer.Renewed, await Renew(one, held.Term));
        }
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public async Task The_holder_cannot_renew_or_release_the_lease_with_a_different_fencing_token(int difference)
    {
        var store = await OpenStoreAsync();
        var held = await Acquire(store, CreateCandidacy("node-1"));
        var other = held.Term with { Token = held.Term.Token + difference };
        Assert.Equal(RenewAnswer.Lost, await Renew(store, other));
        await Release(store, other);
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, held.Term));
    }

    [Fact]
    public async Task Releasing_a_term_twice_does_not_release_the_successors_lease()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var first = await Acquire(one, CreateCandidacy("node-1"));
        await Release(one, first.Term);
        var second = await Acquire(two, CreateCandidacy("node-2"));
        await Release(one, first.Term);
        Assert.Equal(RenewAnswer.Renewed, await Renew(two, second.Term));
    }

    [Fact]
    public async Task An_incarnation_that_missed_its_grant_reacquires_the_lease_with_a_higher_fencing_token()
    {
        SkipUnless(ReclaimsOrphans, "an orphaned lease ends with its session or expires");
        var (one, two) = await OpenTwoStoresAsync();
        var candidacy = CreateCandidacy("node-1");
        var orphan = await Acquire(one, candidacy);
        var reclaimed = await Campaign(two, candidacy).WaitAsync(WaitTimeout);
        Assert.True(reclaimed.Term.Token > orphan.Term.Token);
        Assert.Equal(RenewAnswer.Lost, await Renew(one, orphan.Term));
        await Release(one, orphan.Term);
        Assert.Equal(RenewAnswer.Renewed, await Renew(two, reclaimed.Term));
    }
}
