using AspireElection.Tests.Servers;
using AspireElection.Tests.StoredData;
using AspireElection.Tests.StoredData.Stores;

namespace AspireElection.Tests.Kubernetes;

[Suite(TestSuite.Conformance)]
public sealed class KubernetesStoredDataTests(KubernetesServer server) : IClassFixture<KubernetesServer>
{
    public static TheoryData<string> Releases => Fixture.ReleasesOf("kubernetes");

    [Theory, MemberData(nameof(Releases))]
    public Task Nothing_that_a_release_stored_is_lost_or_repeated(string release) =>
        FixtureCheck.RunAsync(new KubernetesFixtureStore(server), release);
}
