namespace AspireElection.Tests.PacketDrops;

/// <summary>
/// Network namespaces for a server and its clients, each of which has one link to the server and no other route.
/// Unlike a proxy, a dropped link acknowledges no data and accepts no connection.
/// </summary>
internal sealed class TestNetwork : IAsyncDisposable
{
    public const int Server = 0;

    private readonly string _prefix = $"election-{Guid.NewGuid():N}";
    private readonly List<string> _namespaces = [];

    /// <summary>Returns a host's address, from the range that is reserved for documentation.</summary>
    public static string AddressOf(int host) => $"192.0.2.{host + 1}";

    /// <summary>Returns the command that runs its remaining arguments on a host.</summary>
    public string[] LauncherOf(int host) => [Command.Tool("ip"), "netns", "exec", _namespaces[host]];

    /// <summary>Creates the server's host, or skips the test if that is not permitted.</summary>
    public async Task CreateAsync()
    {
        await AddNamespaceAsync();
        await IpAsync(Server, "link add clients up type bridge");
        await IpAsync(Server, $"address add {AddressOf(Server)}/24 dev clients");
    }

    public async Task<int> AddClientAsync()
    {
        var host = await AddNamespaceAsync();
        await IpAsync(Server, $"link add to{host} up master clients type veth peer uplink netns {_namespaces[host]}");
        await IpAsync(host, $"address add {AddressOf(host)}/24 dev uplink");
        await IpAsync(host, "link set uplink up");
        return host;
    }

    /// <summary>Drops all packets between a client and the server.</summary>
    public Task CutOffAsync(int client) => DropAsync(client, "1-65535");

    /// <summary>Drops the packets of some of a client's ports. New connections from other ports still work.</summary>
    public async Task DropAsync(int client, string ports)
    {
        // A filter on outgoing packets would report an error to the sender.
        await NftAsync(Server, $"add rule test incoming ip saddr {AddressOf(client)} tcp sport {{ {ports} }} drop");
        await NftAsync(client, $"add rule test incoming tcp dport {{ {ports} }} drop");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var name in _namespaces)
            await Command.SucceedAsync(Command.Tool("ip"), ["netns", "delete", name]);
    }

    private async Task<int> AddNamespaceAsync()
    {
        var host = _namespaces.Count;
        var name = $"{_prefix}-{host}";
        var (exitCode, _, errors) = await Command.RunAsync(Command.Tool("ip"), ["netns", "add", name]);
        Assert.SkipWhen(exitCode != 0, $"Network namespaces cannot be created here: {errors}");
        _namespaces.Add(name);
        await IpAsync(host, "link set lo up");
        await NftAsync(host, "add table test");
        await NftAsync(host, "add chain test incoming { type filter hook input priority filter; }");
        return host;
    }

    private Task<string> IpAsync(int host, string arguments) =>
        Command.SucceedAsync(Command.Tool("ip"), ["-netns", _namespaces[host], .. arguments.Split(' ')]);

    private Task<string> NftAsync(int host, string statement) =>
        Command.SucceedAsync(Command.Tool("ip"), ["netns", "exec", _namespaces[host], Command.Tool("nft"), statement]);
}
