using AspireElection.Tests.Servers;
using AspireElection.Tests.StoredData;
using AspireElection.Tests.StoredData.Stores;

namespace AspireElection.Tests.Redis;

[Suite(TestSuite.Conformance)]
public sealed class RedisStoredDataTests(RedisServer server) : IClassFixture<RedisServer>
{
    public static TheoryData<string> Releases => Fixture.ReleasesOf("redis");

    [Theory, MemberData(nameof(Releases))]
    public Task Nothing_that_a_release_stored_is_lost_or_repeated(string release) =>
        FixtureCheck.RunAsync(new RedisFixtureStore(server), release);
}
