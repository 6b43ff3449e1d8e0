using AspireElection.Tests.Servers;
using AspireElection.Tests.StoredData;
using AspireElection.Tests.StoredData.Stores;

namespace AspireElection.Tests.Sql;

[Suite(TestSuite.Conformance)]
public sealed class SqlOnPostgresStoredDataTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    public static TheoryData<string> Releases => Fixture.ReleasesOf("sql-on-postgres");

    [Theory, MemberData(nameof(Releases))]
    public Task Nothing_that_a_release_stored_is_lost_or_repeated(string release) =>
        FixtureCheck.RunAsync(new SqlOnPostgresFixtureStore(server), release);
}
