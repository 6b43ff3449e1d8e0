using AspireElection.Tests.Servers;
using AspireElection.Tests.StoredData;
using AspireElection.Tests.StoredData.Stores;

namespace AspireElection.Tests.Postgres;

[Suite(TestSuite.Conformance)]
public sealed class PostgresStoredDataTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    public static TheoryData<string> Releases => Fixture.ReleasesOf("postgres");

    [Theory, MemberData(nameof(Releases))]
    public Task Nothing_that_a_release_stored_is_lost_or_repeated(string release) =>
        FixtureCheck.RunAsync(new PostgresFixtureStore(server), release);

    [Fact]
    public async Task Tables_without_election_waiters_open_for_a_user_who_may_not_create_it()
    {
        var store = new PostgresFixtureStore(server)
        {
            ConnectionString = $"{server.ConnectionString};Username=shop;Password=shop",
        };
        var fixture = await Fixture.LoadAsync(store, "15aed2f");
        await store.RestoreAsync(fixture.Rows);
        await server.QueryAsync("""
            REVOKE CREATE ON SCHEMA public FROM PUBLIC;
            CREATE USER shop PASSWORD 'shop';
            GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO shop
            """);

        await FixtureCheck.CheckRestoredAsync(store, fixture.Header);
        Assert.Equal(true, await server.QueryAsync("SELECT to_regclass('election_waiters') IS NULL"));
    }
}
