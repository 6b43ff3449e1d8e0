using AspireElection.Hosting;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Redis;

namespace AspireElection.DemoPlumbing;

/// <summary>Derives the settings that the library and the entry files read from those of the demo.</summary>
internal static class DemoSettings
{
    private static readonly string[] Servers = ["redis", "postgres", "etcd"];

    public static bool HasConnection(this IConfiguration settings, string name) =>
        !string.IsNullOrEmpty(settings.GetConnectionString(name));

    public static string[] GetList(this IConfiguration settings, string key, char separator = ',') =>
        settings[key]?.Split(separator, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];

    public static void ApplyAliases(this IConfiguration settings, IEnumerable<Setting> table)
    {
        foreach (var alias in table.Where(each => each.Option is not null && settings[each.Key] is not null))
            settings[$"AspireElection:{alias.Option}"] = settings[alias.Key];
    }

    /// <summary>Uses one of the stores that the entry files do not name. The library validates their options.</summary>
    public static ElectionBuilder UseOtherStore(this ElectionBuilder election, IConfiguration settings) =>
        settings["ELECTION_STORE"] switch
        {
            "etcd" => election.UseEtcd(options => options.ConnectionString = settings.GetConnectionString("etcd")),
            "kubernetes" => election.UseKubernetes(options =>
            {
                options.KubeConfigPath = settings["KUBECONFIG"];
                options.Namespace = settings["POD_NAMESPACE"];
            }),
            "memory" => election.UseInProcess(),
            _ => election.UseFile(options => options.Folder = settings["LOCK_DIR"]),
        };

    /// <summary>Converts URLs to connection strings, and sets <c>ELECTION_STORE</c> if they imply it.</summary>
    /// <param name="settings">The host's configuration.</param>
    /// <param name="otherStores">The stores without a connection string that the application supports.</param>
    public static void ChooseStore(this ConfigurationManager settings, params string[] otherStores)
    {
        var database = settings.HasConnection("postgres") ? "ConnectionStrings:postgres" : "DATABASE_URL";
        settings.SetConnection("postgres", database, PostgresUrl.ToConnectionString);
        settings.SetConnection("redis", "ConnectionStrings:redis", RedisUrl.ToConnectionString);

        var servers = Servers.Where(settings.HasConnection).ToList();
        if (settings["ELECTION_STORE"] is null && servers.Count > 1)
        {
            throw ExitCodes.InvalidSettings(
                $"--store is required, because {string.Join(" and ", servers)} have connection strings");
        }

        var store = settings["ELECTION_STORE"] ??= servers.SingleOrDefault("file");
        if (servers.Contains(store) || otherStores.Contains(store))
            return;

        throw ExitCodes.InvalidSettings(Servers.Contains(store)
            ? $"The store is '{store}', but ConnectionStrings__{store} is not set; set it to the server's address"
            : $"The store is '{store}'; allowed: {string.Join(", ", Servers.Concat(otherStores))}");
    }

    private static void SetConnection(
        this ConfigurationManager settings, string name, string key, Func<string, string> convert)
    {
        try
        {
            if (settings[key] is { Length: > 0 } value)
                settings[$"ConnectionStrings:{name}"] = convert(value);
        }
        catch (FormatException invalid)
        {
            throw ExitCodes.InvalidSettings($"{key}: {invalid.Message}");
        }
    }
}
