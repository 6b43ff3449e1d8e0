using AspireElection.FaultNodes.Registers;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>A dedicated Redis server.</summary>
/// <param name="failoverOnDisconnect">Enables failover on disconnect and disables failover on process exit.</param>
internal sealed class RedisTestbed(bool failoverOnDisconnect = false) : Testbed
{
    private const string LeaseKey = $"election:{{{Election}}}:seat";

    private readonly RedisServer _server = new();
    private ConnectionMultiplexer? _client;

    public override string Store => "redis";

    public override RealServer Server => _server;

    public IDatabase Admin => _client!.GetDatabase();

    public override string Flags =>
        failoverOnDisconnect ? "--replace-dead false --replace-disconnected true" : string.Empty;

    public override bool FailsOverOnDisconnect => failoverOnDisconnect;

    public override async Task StartAsync()
    {
        await _server.StartAsync();
        _client = await ConnectionMultiplexer.ConnectAsync(
            _server.ConnectionString + ",abortConnect=false,allowAdmin=true,syncTimeout=15000");
    }

    public override IEnumerable<string> Variables(int port) =>
    [
        $"ConnectionStrings__redis=127.0.0.1:{port},password={_server.Password}",
        $"{FaultNodes.Variables.Register}=redis:{_server.ConnectionString}",
    ];

    public override async Task<IReadOnlyList<long>> ReadRegisterAsync()
    {
        var token = await Admin.StringGetAsync(RedisRegister.KeyOf(Election)).WaitAsync(TimeSpan.FromSeconds(1));
        return token.IsNull ? [] : [(long)token];
    }

    public override bool IsUnavailable(Exception exception) =>
        exception is RedisException or TimeoutException or OperationCanceledException or ObjectDisposedException;

    public override Task<IElectionStore> OpenStoreAsync() =>
        Task.FromResult<IElectionStore>(new RedisStore(_client!, BootClock.Instance));

    /// <summary>Waits until a lease that is no longer renewed is about to expire.</summary>
    public async Task WaitUntilLeaseNearlyExpiresAsync(TimeSpan limit)
    {
        for (var end = RunClock.Now + limit;
            await Admin.KeyTimeToLiveAsync(LeaseKey) is { TotalMilliseconds: > 40 };
            await Task.Delay(2))
        {
            if (RunClock.Now > end)
                throw new TimeoutException("The lease did not approach its expiry; a node is still renewing it.");
        }
    }

    /// <summary>Whether the server records the node as the holder of the lease.</summary>
    public bool IsLeaseHeldBy(string nodeId) =>
        (string?)Admin.StringGet(LeaseKey) is { } holder &&
        !holder.StartsWith("reserved", StringComparison.Ordinal) &&
        holder.Contains($":{nodeId}#", StringComparison.Ordinal);

    public override async ValueTask DisposeAsync()
    {
        _client?.Dispose();
        await _server.DisposeAsync();
    }
}
