using AspireElection.DemoPlumbing.Settings;
using AspireElection.Stores.Files;
using AspireElection.Stores.Kubernetes;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Redis;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.DemoPlumbing.Stores;

/// <summary>
/// The selected store: the one set explicitly, otherwise the one that has a connection string, otherwise the file
/// store.
/// </summary>
/// <param name="kind">
/// <c>redis</c>, <c>postgres</c>, <c>etcd</c>, <c>kubernetes</c>, <c>file</c>, <c>quorum</c> or <c>memory</c>.
/// </param>
/// <param name="folder">The folder of the file store, even if another is selected, or null for the default.</param>
/// <param name="addresses">The connection strings of all configured servers.</param>
/// <param name="cluster">The options of the Kubernetes store, or null if another store is selected.</param>
internal sealed class StoreChoice(string kind, string? folder, ConnectionStrings addresses, KubernetesOptions? cluster)
{
    public string Kind => kind;

    public string Folder => folder ?? FileStore.DefaultFolder;

    public bool HasExplicitFolder => folder is not null;

    public ConnectionStrings Addresses => addresses;

    public KubernetesOptions? Cluster => cluster;

    /// <summary>The store and its location for display, without credentials: <c>redis at 127.0.0.1:6379</c>.</summary>
    public string Description => kind switch
    {
        "redis" => DescribeRedis(addresses.Redis!),
        "postgres" => DescribeDatabase(new NpgsqlConnectionStringBuilder(addresses.Postgres)),
        "etcd" => $"etcd at {addresses.Etcd}",
        "kubernetes" => $"kubernetes at {cluster}",
        "file" => $"file in {Folder}",
        _ => kind,
    };

    /// <param name="given">The raw settings.</param>
    /// <param name="supported">The stores that this application supports.</param>
    /// <param name="problems">
    /// Receives one line for each invalid setting, in which case the result must not be used.
    /// </param>
    public static StoreChoice Read(SettingValues given, IReadOnlyList<string> supported, List<string> problems)
    {
        var addresses = ConnectionStrings.Read(given, problems);
        var kind = ReadKind(given, addresses, supported, problems);
        return new StoreChoice(
            kind, ReadFolder(given, problems), addresses, kind == "kubernetes" ? ReadCluster(given, problems) : null);
    }

    private static string ReadKind(
        SettingValues given, ConnectionStrings addresses, IReadOnlyList<string> supported, List<string> problems)
    {
        if (given[SharedSettings.Store] is { } store)
        {
            if (!supported.Contains(store.Text))
                problems.Add($"{store.Source} is '{store.Shown}'; allowed: {string.Join(", ", supported)}");
            else if (store.Text is "redis" && addresses.RedisSetting is null)
                problems.Add(
                    $"{store.Source} is 'redis' but there is no connection string; set ConnectionStrings__redis, " +
                    "for example to localhost:6379");
            else if (store.Text is "postgres" && addresses.PostgresSetting is null)
                problems.Add(
                    $"{store.Source} is 'postgres' but there is no connection string; " +
                    "set DATABASE_URL or ConnectionStrings__postgres");
            else if (store.Text is "etcd" && addresses.EtcdSetting is null)
                problems.Add(
                    $"{store.Source} is 'etcd' but there is no connection string; set ConnectionStrings__etcd, " +
                    "for example to http://localhost:2379");
            return store.Text;
        }

        (string Store, SettingValue? From)[] servers =
        [
            ("redis", addresses.RedisSetting), ("postgres", addresses.PostgresSetting), ("etcd", addresses.EtcdSetting),
        ];
        var present = servers.Where(a => a.From is not null).ToList();
        if (present.Count > 1)
        {
            problems.Add(
                $"{SharedSettings.Store.Flag} is required because " +
                $"{string.Join(" and ", present.Select(a => a.From!.Source))} are set; " +
                    $"allowed: one of {string.Join(", ", supported)}");
        }

        return present.Count > 0 ? present[0].Store : "file";
    }

    private static KubernetesOptions? ReadCluster(SettingValues given, List<string> problems)
    {
        var (kubeconfig, namespaceName) = (given[SharedSettings.Kubeconfig], given[SharedSettings.Namespace]);
        try
        {
            return KubernetesOptions.Read(kubeconfig?.Text, namespaceName?.Text);
        }
        catch (ArgumentException exception)
        {
            // The client's message quotes the path, which may be a kubeconfig's content by mistake.
            var cause = (kubeconfig ?? given[SharedSettings.Store])!;
            problems.Add(Flags.MayBeSecret(cause.Text)
                ? $"{cause.Source} is {ConnectionStrings.InvalidAndRedacted}; allowed: the path of a valid kubeconfig"
                : $"{cause.Source} is '{cause.Text}': {exception.Message}");
            return null;
        }
    }

    private static string? ReadFolder(SettingValues given, List<string> problems)
    {
        if (given[SharedSettings.LockDirectory] is not { } folder)
            return null;
        if (File.Exists(folder.Text))
            problems.Add($"{folder.Source} is '{folder.Shown}', which is a file; allowed: a folder");
        return Path.GetFullPath(folder.Text);
    }

    private string DescribeRedis(string text)
    {
        var address = new RedisConnectionString(text, addresses.RedisSetting!.Source).Address;
        return $"redis at {address.Describe(ConfigurationOptions.Parse(text).EndPoints)}";
    }

    private static string DescribeDatabase(NpgsqlConnectionStringBuilder settings)
    {
        if (PostgresAddress.IsDoubtful(settings))
            return PostgresAddress.Hidden;

        var database = settings.Database is { Length: > 0 } name ? $", database {name}" : "";
        return $"postgres at {settings.Host}:{settings.Port}{database}";
    }
}
