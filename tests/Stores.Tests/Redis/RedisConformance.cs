using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Stores.Tests.Redis;

public sealed class RedisConformance(RedisServer server) : RedisStoreConformance, IClassFixture<RedisServer>
{
    protected override string ConnectionString => server.ConnectionString;
}

[FullTier]
public sealed class ValkeyConformance(ValkeyServer server) : RedisStoreConformance, IClassFixture<ValkeyServer>
{
    protected override string ConnectionString => server.Address;
}

[FullTier]
public sealed class GarnetConformance(GarnetServer server) : RedisStoreConformance, IClassFixture<GarnetServer>
{
    protected override string ConnectionString => server.Address;
}

/// <summary>With Sentinel the store sends its commands to a specific server, which is a separate code path.</summary>
[FullTier]
public sealed class SentinelConformance : RedisStoreConformance
{
    private SentinelDeployment? _deployment;

    protected override string ConnectionString => _deployment!.ConnectionString;

    public override async ValueTask InitializeAsync()
    {
        await (_deployment = new SentinelDeployment()).StartAsync();
        await base.InitializeAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (_deployment is not null)
            await _deployment.DisposeAsync();
    }
}
