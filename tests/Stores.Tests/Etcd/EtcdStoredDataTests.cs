using AspireElection.Tests.Servers;
using AspireElection.Tests.StoredData;
using AspireElection.Tests.StoredData.Stores;

namespace AspireElection.Tests.Etcd;

[Suite(TestSuite.Conformance)]
public sealed class EtcdStoredDataTests(EtcdServer server) : IClassFixture<EtcdServer>
{
    public static TheoryData<string> Releases => Fixture.ReleasesOf("etcd");

    [Theory, MemberData(nameof(Releases))]
    public Task Nothing_that_a_release_stored_is_lost_or_repeated(string release) =>
        FixtureCheck.RunAsync(new EtcdFixtureStore(server), release);
}
