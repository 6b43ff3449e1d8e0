using AspireElection.Tests.Servers;
using AspireElection.Tests.StoredData;
using AspireElection.Tests.StoredData.Stores;

namespace AspireElection.Tests.Sql;

[Suite(TestSuite.Conformance)]
public sealed class MariaDbStoredDataTests(MariaDbServer server) : IClassFixture<MariaDbServer>
{
    public static TheoryData<string> Releases => Fixture.ReleasesOf("mariadb");

    [Theory, MemberData(nameof(Releases))]
    public Task Nothing_that_a_release_stored_is_lost_or_repeated(string release) =>
        FixtureCheck.RunAsync(new MariaDbFixtureStore(server), release);
}
