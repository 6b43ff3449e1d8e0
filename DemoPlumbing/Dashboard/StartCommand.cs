using AspireElection.DemoPlumbing.Settings;
using AspireElection.DemoPlumbing.Stores;

namespace AspireElection.Dashboard;

/// <summary>Builds the shell command that starts the first worker of an election.</summary>
internal static class StartCommand
{
    private static readonly char[] s_shellSafe =
        [.. "/._-:,=@+".Concat("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789")];

    public static string For(DashboardSettings settings, string election)
    {
        var store = settings.Store;
        // A worker of the quorum store must use the ID of a configured peer. Any peer's ID will do.
        var command = $"dotnet run --project Workers -- --node-id {settings.Quorum?.Ids.First() ?? "node-1"}";
        if (election != SharedSettings.LockName.Default)
            command += $" --lock-name {election}";
        return store.Kind switch
        {
            "file" => $"{command} --store file --lock-dir {Quote(store.Folder)}",
            // The connection string may contain a password, so the start command only names its environment variable.
            "redis" => $"{command} --store redis   # use the same ConnectionStrings__redis as the election page",
            "etcd" => $"{command} --store etcd   # use the same ConnectionStrings__etcd as the election page",
            "kubernetes" =>
                $"{command} --store kubernetes --namespace {store.Cluster!.Namespace}   # use the same KUBECONFIG as " +
                "the election page",
            "quorum" =>
                $"{command} --store quorum --data-dir quorum-data --peers {Quote(Peers(settings.Quorum!))}   # use " +
                "the same ELECTION_CLUSTER_KEY as the election page; a majority of the peers must be running",
            _ => $"{command} --store postgres   # use the same DATABASE_URL as the election page",
        };
    }

    private static string Peers(QuorumPeers quorum) =>
        string.Join(',', quorum.Peers.Select(p => $"{p.Key}={p.Value.GetLeftPart(UriPartial.Authority)}"));

    private static string Quote(string path) =>
        path.AsSpan().ContainsAnyExcept(s_shellSafe)
            ? $"'{path.Replace("'", @"'\''", StringComparison.Ordinal)}'"
            : path;
}
