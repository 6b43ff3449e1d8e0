namespace AspireElection.Tests.StoredData.Parts;

/// <summary>A value and a log that the application has written to the ledger.</summary>
internal sealed class LedgerPart : FixturePart
{
    private const string Key = "app/cursor";
    private const string Log = "audit";

    private static readonly string[] Entries = ["first", FixtureNode.Text];

    public override async Task RecordAsync(FixtureNode leader)
    {
        await leader.Election.Store.WriteAsync(leader.Term, Key, FixtureNode.Text, default);
        foreach (var entry in Entries)
            await leader.Election.Store.AppendAsync(leader.Term, Log, entry, 10, default);
    }

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var values = await standby.Election.Store.ReadAsync(FixtureNode.ElectionName, Key, default);
        Assert.Equal(FixtureNode.Text, values.GetValueOrDefault(Key));
        Assert.Equal(Entries, await standby.Election.Store.ReadLogAsync(FixtureNode.ElectionName, Log, default));
    }

    public override async Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded)
    {
        await leader.Election.Store.AppendAsync(leader.Term, Log, "last", 10, default);
        var log = await leader.Election.Store.ReadLogAsync(FixtureNode.ElectionName, Log, default);
        Assert.Equal([.. Entries, "last"], log);
    }
}
