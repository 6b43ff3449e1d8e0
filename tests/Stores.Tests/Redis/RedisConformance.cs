using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Redis;

[Suite(TestSuite.Conformance)]
public sealed class RedisConformance(RedisServer server) : RedisStoreConformance, IClassFixture<RedisServer>
{
    protected override string ConnectionString => server.ConnectionString;
}

[Suite(TestSuite.Conformance)]
public sealed class ValkeyConformance(ValkeyServer server) : RedisStoreConformance, IClassFixture<ValkeyServer>
{
    protected override string ConnectionString => server.Address;
}

[Suite(TestSuite.Conformance)]
public sealed class GarnetConformance(GarnetServer server) : RedisStoreConformance, IClassFixture<GarnetServer>
{
    protected override string ConnectionString => server.Address;
}

/// <summary>With Sentinel the store sends its commands to a specific server, which is a separate code path.</summary>
[Suite(TestSuite.Conformance)]
public sealed class SentinelConformance(SentinelConformance.Servers servers)
    : RedisStoreConformance, IClassFixture<SentinelConformance.Servers>
{
    protected override string ConnectionString => servers.Deployment.ConnectionString;

    public sealed class Servers : IAsyncLifetime
    {
        internal SentinelDeployment Deployment { get; } = new();

        public async ValueTask InitializeAsync() => await Deployment.StartAsync();

        public ValueTask DisposeAsync() => Deployment.DisposeAsync();
    }
}
