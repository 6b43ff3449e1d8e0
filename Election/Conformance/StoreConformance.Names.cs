namespace AspireElection.Conformance;

/// <summary>Names: every valid name works, and elections with similar names are isolated from each other.</summary>
public abstract partial class StoreConformance<TStore>
{
    [Theory]
    [MemberData(nameof(EdgeCaseNames.All), MemberType = typeof(EdgeCaseNames))]
    public async Task Any_valid_name_works_as_an_election_name_and_as_a_node_id(string name)
    {
        var (one, two) = await OpenTwoStoresAsync();
        var leader = await Acquire(one, CreateCandidacy(name, election: name));
        var waiting = Campaign(two, CreateCandidacy(name, election: name));
        await UntilWaiting(1, name);
        Assert.Equal(RenewAnswer.Renewed, await Renew(one, leader.Term));
        Assert.False(waiting.IsCompleted);

        var id = leader.Term.Candidate;
        var members = await one.HeartbeatAsync(new Member(name, id, Role.Leader, 0, null, 1), default).AsTask()
            .WaitAsync(WaitTimeout);
        Assert.Contains(members, m => m.Election == name && m.Id == id);
        await two.LeaveAsync(name, id, default).AsTask().WaitAsync(WaitTimeout);
        await one.WriteAsync(leader.Term, name, name, default).AsTask().WaitAsync(WaitTimeout);
        Assert.Equal(name, (await two.ReadAsync(name, name, default).AsTask().WaitAsync(WaitTimeout))[name]);

        await Release(one, leader.Term);
        var next = await waiting.WaitAsync(WaitTimeout);
        await Release(two, next.Term);
    }

    [Fact]
    public async Task Elections_with_similar_names_do_not_affect_each_other()
    {
        var (one, two) = await OpenTwoStoresAsync();
        string[] names = [Election, Election.ToUpperInvariant(), Election + ".", Election + "-2", Election + "_"];
        var id = new CandidateId("node-1", "mine");
        var grants = new List<Grant>();
        foreach (var name in names)
            grants.Add(await Campaign(one, new Candidacy(name, id, LongLease)).WaitAsync(WaitTimeout));
        await Release(one, grants[0].Term);
        foreach (var grant in grants.Skip(1))
            Assert.Equal(RenewAnswer.Renewed, await Renew(one, grant.Term));
        Assert.Equal(RenewAnswer.Lost, await Renew(one, grants[1].Term with { Election = Election }));
        await Campaign(two, CreateCandidacy("node-2")).WaitAsync(WaitTimeout);
        foreach (var grant in grants.Skip(1))
            Assert.Equal(RenewAnswer.Renewed, await Renew(one, grant.Term));
    }
}

/// <summary>
/// Valid names (<c>A-Z a-z 0-9 . _ -</c>) that could cause problems in a path, a key or an identifier.
/// </summary>
internal static class EdgeCaseNames
{
    public static TheoryData<string> All => new(
        ".", "..", "-", "_", "...", "a.b-c_D", "0", "--help", "CON", "nul.txt", new string('n', 128),
        new string('.', 128));
}
