namespace AspireElection.Tests.Upgrades;

/// <summary>Lists the releases, and selects the stores on which each is tested beside the current build.</summary>
internal static class Releases
{
    public const string Partitions = "partition plans";
    public const string Retries = "retries";
    public const string WarmCaches = "warm caches";

    /// <summary>The oldest release comes first. The format of a store has the name that the tests use for it.</summary>
    private static readonly List<Release> s_all =
    [
        new("15aed2f", Defines: ["redis", "postgres", "etcd", "file", "quorum"]),
        new("c346382", Defines: ["kubernetes"]),
        new("6fa35cb", Defines: ["mariadb", "azurite", "fence tables", "job commands", Partitions, "checkpoints"]),
        new("7202d6c", Defines: ["job plans", "run requests", "per-job records"]),
        new("3ea953a", Defines: ["occurrences", "cancels", "per-key requests"]),
        new("c0a6234", Defines: ["unfinished runs", Retries, "stack frames"]),
        new("86da8cf", Defines: [WarmCaches]),
        new("b73c0c6", Defines: ["lossy and request marks of warm caches"]),
        new("62c5220", Defines: ["unshared values", "relayed waiters"]),
        new("9fb43e2", Defines: []),
        new("f4174cc", Defines: []),
        new("9d95bb1", Defines: []),
        new("748776c", Defines: []),
        new("629626d", Defines: []),
        new("5443e47", Defines: []),
        new("a7af668", Defines: []),
        new("60b391d", Defines: []),
        new("3572944", Defines: []),
    ];

    public static IEnumerable<string> All => s_all.Select(release => release.Commit);

    private static string Latest => s_all[^1].Commit;

    /// <summary>Returns the release that defined a format, and all later ones.</summary>
    public static IEnumerable<string> With(string format) => All.Skip(IndexOf(format));

    public static string LastWithout(string format) => s_all[IndexOf(format) - 1].Commit;

    /// <summary>
    /// Returns the pairs of a commit and a store to test. <c>eng/shards.txt</c> selects them by their labels, such as
    /// "redis with latest", so a new release changes no shard.
    /// </summary>
    public static TheoryData<string, string> Matrix(IEnumerable<string> commits, string[] stores) => new(
        from commit in commits
        from store in stores
        where IsTested(commit, store)
        let name = commit == Latest ? "latest" : commit
        select new TheoryDataRow<string, string>(commit, store) { Label = $"{store} with {name}" });

    private static bool IsTested(string commit, string store)
    {
        if (store is "redis" or "postgres")
            return true;

        return commit == Latest || commit == With(store).First();
    }

    private static int IndexOf(string format)
    {
        var index = s_all.FindIndex(release => release.Defines.Contains(format));
        if (index < 0)
            throw new ArgumentException($"No release defines '{format}'; add it to its release's row.", nameof(format));

        return index;
    }

    /// <param name="Commit">The released commit.</param>
    /// <param name="Defines">The stored formats that first appear in this release.</param>
    private sealed record Release(string Commit, string[] Defines);
}
