using AspireElection.DemoPlumbing.Settings;
using AspireElection.DemoPlumbing.Stores;
using AspireElection.Stores.Quorum;

namespace AspireElection.Workers.Settings;

/// <summary>The validated settings of a quorum peer.</summary>
/// <param name="Cluster">The cluster configuration.</param>
/// <param name="DataDirectory">The directory in which each peer persists its state.</param>
internal sealed record QuorumSettings(QuorumPeers Cluster, string DataDirectory)
{
    /// <summary>
    /// Reads the peer's settings, or returns null if another store is selected. The settings are validated whenever
    /// they are present, so that errors are reported early.
    /// </summary>
    public static QuorumSettings? Read(SettingValues given, StoreChoice store, List<string> problems)
    {
        var folder = given[SettingsTable.DataDirectory];
        if (folder is not null && File.Exists(folder.Text))
            problems.Add($"{folder.Source} is '{folder.Shown}', which is a file; allowed: a folder");
        return QuorumPeers.Read(given, store.Kind, problems) is { } cluster
            ? new QuorumSettings(
                cluster, Path.GetFullPath(folder?.Text ?? Path.Combine(store.Folder, "aspire-election-quorum")))
            : null;
    }

    public void ApplyTo(QuorumStoreOptions options, string nodeId)
    {
        options.NodeId = nodeId;
        options.Peers = Cluster.Addresses.ToDictionary();
        options.InitialLeaders = [.. Cluster.InitialLeaders];
        options.DataDirectory = DataDirectory;
        options.ClusterKey = Cluster.ClusterKey;
    }

    /// <summary>
    /// Returns the URL that a peer listens on: its address in the peer list, or all addresses if the list has a host
    /// name.
    /// </summary>
    public string ListenUrl(string id)
    {
        var address = Cluster.Addresses[id];
        return address.HostNameType is UriHostNameType.IPv4 or UriHostNameType.IPv6 || address.IsLoopback
            ? address.GetLeftPart(UriPartial.Authority)
            : $"http://*:{address.Port}";
    }
}
