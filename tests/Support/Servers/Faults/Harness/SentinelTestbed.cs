using AspireElection.FaultNodes.Registers;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// A testbed with Redis and three Sentinels. Leaders write their fencing tokens to a separate server, so a Redis
/// failover cannot lose or fork those writes.
/// </summary>
internal sealed class SentinelTestbed : Testbed
{
    private readonly RedisServer _register = new();
    private ConnectionMultiplexer? _registerClient;
    private ConnectionMultiplexer? _client;

    public override string Store => "redis";

    public SentinelDeployment Deployment { get; } = new(sentinels: 3);

    public override async Task StartAsync()
    {
        await _register.StartAsync();
        await Deployment.StartAsync();
        _registerClient = await ConnectionMultiplexer.ConnectAsync(_register.ConnectionString);
        _client = await ConnectionMultiplexer.ConnectAsync(Deployment.ConnectionString);
    }

    public override IEnumerable<string> Variables(int port) =>
    [
        $"ConnectionStrings__redis={Deployment.ConnectionString}",
        $"{FaultNodes.Variables.Register}=redis:{_register.ConnectionString}",
    ];

    public override async Task<IReadOnlyList<long>> ReadRegisterAsync()
    {
        var token = await _registerClient!.GetDatabase().StringGetAsync(RedisRegister.KeyOf(Election));
        return token.IsNull ? [] : [(long)token];
    }

    public override bool IsUnavailable(Exception exception) =>
        exception is RedisException or TimeoutException or ObjectDisposedException;

    public override Task<IElectionStore> OpenStoreAsync() => Task.FromResult<IElectionStore>(new RedisStore(_client!));

    public override async ValueTask DisposeAsync()
    {
        _client?.Dispose();
        _registerClient?.Dispose();
        await Deployment.DisposeAsync();
        await _register.DisposeAsync();
    }
}
