namespace AspireElection.Tests.StoredData.Parts;

/// <summary>The fence of the application's own writes: a key in Redis, or a table.</summary>
internal sealed class FencePart : FixturePart
{
    public override Task RecordAsync(FixtureNode leader) => leader.Store.WriteFencedAsync(leader.Term);

    public override Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded) =>
        Assert.ThrowsAsync<StaleTermException>(() => standby.Store.WriteFencedAsync(
            new Term(FixtureNode.ElectionName, standby.Election.Id, recorded.Token - 1)));

    public override Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded) =>
        leader.Store.WriteFencedAsync(leader.Term);
}
