using AspireElection.Stores.Quorum;

namespace AspireElection.DemoPlumbing;

/// <summary>This worker's entry in the peer list. The library validates the options.</summary>
internal sealed class QuorumPeer(IConfiguration settings)
{
    private readonly Dictionary<string, Uri> _peers = ParsePeers(settings);

    private readonly string _id =
        settings["AspireElection:NodeId"] ?? settings["ELECTION_APPHOST_REPLICA"] ?? new ElectionOptions().NodeId;

    public void Configure(QuorumStoreOptions options)
    {
        var parent = settings["LOCK_DIR"] ?? Path.Join(Path.GetTempPath(), $"aspire-election-{Environment.UserName}");
        options.NodeId = _id;
        options.Peers = _peers;
        options.InitialLeaders = settings.GetList("INITIAL_LEADER");
        options.DataDirectory = Path.GetFullPath(settings["DATA_DIR"] ?? Path.Join(parent, "aspire-election-quorum"));
        options.ClusterKey = settings["ELECTION_CLUSTER_KEY"];
    }

    /// <summary>Adds the peer's address to the given URLs, which are the same for all replicas.</summary>
    public string[] ChooseUrls()
    {
        var given = settings.GetList("urls", ';');
        if (!_peers.TryGetValue(_id, out var own))
            return ListenUrls.Read(settings);
        if (given.Any(url => url.TrimEnd('/').EndsWith($":{own.Port}", StringComparison.Ordinal)))
            return given;

        var isName = own is { HostNameType: UriHostNameType.Dns, IsLoopback: false };
        return [.. given, $"http://{(isName ? "*" : own.Host)}:{own.Port}"];
    }

    private static Dictionary<string, Uri> ParsePeers(IConfiguration settings)
    {
        Dictionary<string, Uri> peers = [];
        foreach (var peer in settings.GetList("PEERS"))
        {
            // A second '=' belongs to the next peer, after a wrong separator.
            if (peer.Split('=') is not [var id, var url] ||
                !Uri.TryCreate(url, UriKind.Absolute, out var address) ||
                !peers.TryAdd(id, address))
            {
                throw ExitCodes.InvalidSettings(
                    $"The peer list has '{Flags.Redact(peer)}'; allowed: comma-separated id=http://host:port, with " +
                    "unique IDs");
            }
        }

        return peers;
    }
}
