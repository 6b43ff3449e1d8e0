using AspireElection.DemoPlumbing.Settings;
using AspireElection.Stores.Quorum;
using AspireElection.Timing;

namespace AspireElection.DemoPlumbing.Stores;

/// <summary>The cluster configuration of the quorum store, which peers and read-only clients share.</summary>
/// <param name="Peers">The ID and address of every peer, in the configured order.</param>
/// <param name="InitialLeaders">
/// The peers that are initially eligible to campaign and vote. Empty means all peers.
/// </param>
/// <param name="ClusterKey">The shared secret, which must never be printed.</param>
internal sealed record QuorumPeers(
    IReadOnlyList<KeyValuePair<string, Uri>> Peers, IReadOnlyList<string> InitialLeaders, string ClusterKey)
{
    public IEnumerable<string> Ids => Peers.Select(p => p.Key);

    public IReadOnlyDictionary<string, Uri> Addresses =>
        Peers.ToDictionary(p => p.Key, p => p.Value, StringComparer.Ordinal);

    /// <summary>Omits the secret cluster key, which the record's generated ToString would print.</summary>
    public override string ToString() => string.Join(", ", Ids);

    /// <summary>
    /// Reads the quorum settings, or returns null if another store is selected. The settings are validated whenever
    /// they are present, so that errors are reported early.
    /// </summary>
    public static QuorumPeers? Read(SettingValues given, string store, List<string> problems)
    {
        var problemCount = problems.Count;
        var peers = ReadPeers(given, problems);
        var initial = ReadInitial(given, peers, problems);
        var key = given[SharedSettings.ClusterKey];
        if (key is not null && key.Text.Length < QuorumOptions.MinKeyLength)
            problems.Add(
                $"{key.Source} has {key.Text.Length} characters; allowed: at least {QuorumOptions.MinKeyLength}");
        if (store != "quorum")
            return null;
        if (given[SharedSettings.Peers] is null)
            problems.Add(
                $"{SharedSettings.Peers.Flag} is required with --store quorum; allowed: " +
                "a comma-separated list of id=http://host:port, including this node");
        if (key is null)
        {
            problems.Add($"{SharedSettings.ClusterKey.Variable} is required with --store quorum; allowed: "
                + $"a secret of at least {QuorumOptions.MinKeyLength} characters, the same on every node");
        }

        return problems.Count > problemCount || peers is null || key is null
            ? null
            : new QuorumPeers(peers, initial, key.Text);
    }

    /// <summary>Creates a read-only store for a process that is not a peer.</summary>
    public IElectionStore CreateReadOnlyStore() =>
        new ReadOnlyQuorumStore(new QuorumClient(Addresses, InitialLeaders, ClusterKey, BootClock.Instance));

    private static List<KeyValuePair<string, Uri>>? ReadPeers(SettingValues given, List<string> problems)
    {
        if (given[SharedSettings.Peers] is not { } value)
            return null;
        var peers = value.Text.Split(',').Select(ParsePeer).ToList();
        // Addresses must be unique: two peers with one address would either compete for the port or be the same remote
        // process.
        if (peers.TrueForAll(p => p is not null) && peers.DistinctBy(p => p!.Value.Key).Count() == peers.Count
            && peers.DistinctBy(p => p!.Value.Value.Authority).Count() == peers.Count)
        {
            return [.. peers.Select(p => p!.Value)];
        }

        problems.Add(
            $"{value.Source} is '{value.Shown}'; allowed: a comma-separated list of id=http://host:port with " +
            "unique IDs and addresses");
        return null;
    }

    private static List<string> ReadInitial(
        SettingValues given, List<KeyValuePair<string, Uri>>? peers, List<string> problems)
    {
        if (given[SharedSettings.InitialLeader] is not { } value)
            return [];
        var ids = value.Text.Split(',', StringSplitOptions.TrimEntries).Distinct(StringComparer.Ordinal).ToList();
        if (!ids.TrueForAll(id => peers is null ? ElectionOptionsValidator.IsName(id) : peers.Exists(p => p.Key == id)))
            problems.Add(
                $"{value.Source} is '{value.Shown}'; allowed: comma-separated IDs from {SharedSettings.Peers.Flag}");
        return ids;
    }

    private static KeyValuePair<string, Uri>? ParsePeer(string item)
    {
        // A second '=' belongs to the next peer, after a wrong separator. After '#', the URL would hide that peer.
        var parts = item.Trim().Split('=');
        return parts.Length == 2 && ElectionOptionsValidator.IsName(parts[0]) &&
            Uri.TryCreate(parts[1], UriKind.Absolute, out var uri) && uri.Scheme == Uri.UriSchemeHttp &&
            uri.PathAndQuery == "/" && uri.UserInfo.Length == 0
            ? new(parts[0], uri)
            : null;
    }
}
