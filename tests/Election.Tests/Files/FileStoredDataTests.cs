using AspireElection.Tests.StoredData;
using AspireElection.Tests.StoredData.Stores;

namespace AspireElection.Tests.Files;

[Suite(TestSuite.Slow)]
public sealed class FileStoredDataTests : IDisposable
{
    private readonly FileFixtureStore _store = new();

    public static TheoryData<string> Releases => Fixture.ReleasesOf("files");

    [Theory, MemberData(nameof(Releases))]
    public Task Nothing_that_a_release_stored_is_lost_or_repeated(string release) =>
        FixtureCheck.RunAsync(_store, release);

    public void Dispose() => _store.Dispose();
}
