using AspireElection.Tests.Servers;
using AspireElection.Tests.StoredData;
using AspireElection.Tests.StoredData.Stores;

namespace AspireElection.Tests.AzureBlob;

[Suite(TestSuite.Conformance)]
public sealed class BlobStoredDataTests(AzuriteServer server) : IClassFixture<AzuriteServer>
{
    public static TheoryData<string> Releases => Fixture.ReleasesOf("azure-blob");

    [Theory, MemberData(nameof(Releases))]
    public Task Nothing_that_a_release_stored_is_lost_or_repeated(string release) =>
        FixtureCheck.RunAsync(new BlobFixtureStore(server), release);
}
