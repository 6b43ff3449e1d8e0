using AspireElection.Tests.StoredData;
using AspireElection.Tests.StoredData.Stores;

namespace AspireElection.Tests.Sql;

[Suite(TestSuite.Slow)]
public sealed class SqliteStoredDataTests : IDisposable
{
    private readonly SqliteFixtureStore _store = new();

    public static TheoryData<string> Releases => Fixture.ReleasesOf("sqlite");

    [Theory, MemberData(nameof(Releases))]
    public Task Nothing_that_a_release_stored_is_lost_or_repeated(string release) =>
        FixtureCheck.RunAsync(_store, release);

    [Fact]
    public async Task Jobs_whose_separate_records_are_missing_continue_from_the_copies_in_the_ledger()
    {
        var fixture = await Fixture.LoadAsync(_store, "e6188694");
        var rows = fixture.Rows.Where(row => !row[0].Contains(".entry'", StringComparison.Ordinal)).ToList();
        Assert.NotEqual(fixture.Rows.Count, rows.Count);
        await _store.RestoreAsync(rows);

        await FixtureCheck.CheckRestoredAsync(_store, fixture.Header);
    }

    public void Dispose() => _store.Dispose();
}
