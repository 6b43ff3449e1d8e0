namespace AspireElection.Tests.Servers;

/// <summary>A Redis primary, one replica and the Sentinels that monitor them.</summary>
internal sealed class SentinelDeployment : IAsyncDisposable
{
    public const string Service = "main";

    private const string Data = "save \"\"\nrepl-diskless-sync-delay 0";

    public SentinelDeployment(int sentinels = 1)
    {
        Primary = new ConfiguredRedis(Data);
        Replica = new ConfiguredRedis($"{Data}\nreplicaof 127.0.0.1 {Primary.Port}");
        var monitor = $"sentinel monitor {Service} 127.0.0.1 {Primary.Port} {(sentinels / 2) + 1}";
        Sentinels = [.. Enumerable.Range(0, sentinels).Select(_ => new ConfiguredRedis(monitor, "--sentinel"))];
    }

    public RespServer Primary { get; private set; }

    /// <summary>
    /// The Redis replica. After a failover it is the old primary, which accepts writes until Sentinel reconfigures it.
    /// </summary>
    public RespServer Replica { get; private set; }

    public IReadOnlyList<RespServer> Sentinels { get; }

    public string ConnectionString => $"{string.Join(',', Sentinels.Select(s => s.Address))},serviceName={Service}";

    public async Task StartAsync()
    {
        await Primary.StartAsync();
        await Replica.StartAsync();
        await UntilReplicatingAsync();
        foreach (var sentinel in Sentinels)
            await sentinel.StartAsync();
        foreach (var sentinel in Sentinels)
            await sentinel.UntilRespondsAsync($"SENTINEL REPLICAS {Service}", "\r\nok\r\n");
    }

    /// <summary>
    /// Starts a planned failover on the last Sentinel, so that a client that queries only the first Sentinel learns of
    /// it too late.
    /// </summary>
    public Task StartFailoverAsync() => Sentinels[^1].UntilRespondsAsync($"SENTINEL FAILOVER {Service}", "+OK");

    /// <summary>Runs a planned failover until Sentinel names the new primary.</summary>
    public async Task FailOverAsync()
    {
        await StartFailoverAsync();
        await Sentinels[^1].UntilRespondsAsync($"SENTINEL GET-MASTER-ADDR-BY-NAME {Service}", $"\n{Replica.Port}\r");
        (Primary, Replica) = (Replica, Primary);
    }

    /// <summary>Creates a Sentinel that keeps naming the current primary, because it cannot reach the others.</summary>
    public RespServer CreateLaggingSentinel() => new ConfiguredRedis(
        $"""
        sentinel monitor {Service} 127.0.0.1 {Primary.Port} 2
        sentinel rename-command {Service} SUBSCRIBE disabled
        sentinel rename-command {Service} PUBLISH disabled
        sentinel rename-command {Service} SLAVEOF disabled
        """,
        "--sentinel");

    public Task UntilReplicatingAsync() => Primary.UntilRespondsAsync("INFO replication", "state=online");

    public async ValueTask DisposeAsync()
    {
        foreach (var server in Sentinels.Append(Replica).Append(Primary))
            await server.DisposeAsync();
    }
}
