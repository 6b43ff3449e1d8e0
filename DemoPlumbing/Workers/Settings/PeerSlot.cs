using AspireElection.DemoPlumbing.Settings;

namespace AspireElection.Workers.Settings;

/// <summary>Determines which quorum peer this process is, and therefore where it listens.</summary>
/// <remarks>
/// All replicas of an Aspire project receive the same settings. A replica whose name is in the peer list is that peer.
/// Any other replica claims the first peer that no other process on this machine has claimed. A claim is a file lock in
/// the data directory, which the operating system releases however the process exits. A restarted replica therefore
/// takes over the peer that exited, together with its persisted state.
/// </remarks>
internal static class PeerSlot
{
    private static readonly TimeSpan ClaimTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Keeps the lock files open, and therefore locked, until the process exits.</summary>
    private static readonly List<FileStream> LockFiles = [];

    /// <summary>
    /// Returns the configured node ID, or else the machine name if it is a peer ID. Returns null if the process must
    /// claim a quorum peer that no other process on this machine runs as.
    /// </summary>
    public static string? ResolveId(QuorumSettings quorum, SettingValue? given, List<string> problems)
    {
        var host = Environment.MachineName;
        // Windows reports the computer name in upper case, however it was entered.
        if (OperatingSystem.IsWindows() && !quorum.Cluster.Ids.Contains(host))
            host = quorum.Cluster.Ids.FirstOrDefault(id => id.Equals(host, StringComparison.OrdinalIgnoreCase)) ?? host;
        if (given is null && (quorum.Cluster.Ids.Contains(host) || quorum.Cluster.Peers.Any(p => p.Value.IsLoopback)))
            return quorum.Cluster.Ids.Contains(host) ? host : null;
        if (given is null || !quorum.Cluster.Ids.Contains(given.Text))
        {
            problems.Add($"{given?.Source ?? $"{SettingsTable.NodeId.Flag} (by default)"} is '{given?.Shown ?? host}'; "
                + $"allowed: one of the peer IDs {string.Join(", ", quorum.Cluster.Ids)}");
        }

        return given?.Text;
    }

    /// <summary>Configures this process as the specified peer, listening on that peer's address.</summary>
    public static void ListenAs(WorkerSettings settings, string id, SettingValue? urls, List<string> problems)
    {
        // Set the ID even if it is the machine name, because the default node ID may have an instance suffix.
        settings.Election.NodeId = id;
        var peerUrl = settings.Quorum!.ListenUrl(id);
        var port = new Uri(peerUrl.Replace("*", "host", StringComparison.Ordinal)).Port;
        if (urls is null)
            settings.Urls = peerUrl;
        else if (!settings.Urls.Split(';').Any(u => u.EndsWith($":{port}", StringComparison.Ordinal)))
            problems.Add(
                $"{urls.Source} is '{urls.Shown}'; omit it or use port {port}, " +
                $"which {SharedSettings.Peers.Flag} assigns to {id}");
    }

    /// <summary>
    /// Makes this process the quorum peer that has this node's ID, or else the first peer on this machine that no other
    /// process has claimed. Adds an error to <paramref name="problems"/> if none can be claimed.
    /// </summary>
    public static void Claim(WorkerSettings settings, List<string> problems)
    {
        var quorum = settings.Quorum!;
        var localPeers = quorum.Cluster.Peers.Where(p => p.Value.IsLoopback).Select(p => p.Key).ToList();
        if (localPeers.Contains(settings.Election.NodeId))
            localPeers = [settings.Election.NodeId];
        try
        {
            Directory.CreateDirectory(quorum.DataDirectory);
            // Retry the peer's lock file, because the process that this one replaces may still be exiting.
            for (var waited = TimeSpan.Zero;
                waited < ClaimTimeout;
                waited += RetryInterval, Thread.Sleep(RetryInterval))
            {
                if (localPeers.Find(peer => TryLock(Path.Combine(quorum.DataDirectory, $"slot-{peer}"))) is not { } id)
                    continue;

                settings.Election.NodeId = id;
                settings.Urls = settings.HasExplicitUrls
                    ? $"{settings.Urls};{quorum.ListenUrl(id)}"
                    : quorum.ListenUrl(id);
                return;
            }

            problems.Add(
                $"{SharedSettings.Peers.Flag}: already in use on this machine: {string.Join(", ", localPeers)}; " +
                "run only one process per peer");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            problems.Add(
                $"{SettingsTable.DataDirectory.Flag} is '{quorum.DataDirectory}': "
                + $"{failure.Message.ReplaceLineEndings(" ")}; "
                    + "allowed: a folder that this user can create and write to");
        }
    }

    /// <summary>
    /// Acquires the lock file of an explicitly configured quorum peer, so that a process without a node ID cannot claim
    /// that peer.
    /// </summary>
    public static void Reserve(WorkerSettings settings)
    {
        try
        {
            Directory.CreateDirectory(settings.Quorum!.DataDirectory);
            TryLock(Path.Combine(settings.Quorum.DataDirectory, $"slot-{settings.Election.NodeId}"));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The quorum store uses the same data folder and reports the error.
        }
    }

    private static bool TryLock(string path)
    {
        try
        {
            LockFiles.Add(new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
            return true;
        }
        catch (IOException) when (File.Exists(path))
        {
            // Another process holds the lock file and runs as this quorum peer.
            return false;
        }
    }
}
