using AspireElection.DemoPlumbing.Settings;
using AspireElection.Stores.Etcd;
using StackExchange.Redis;

namespace AspireElection.DemoPlumbing.Stores;

/// <summary>
/// The connection strings of the configured servers. They contain passwords, so this is not a record, whose
/// <c>ToString</c> would print them.
/// </summary>
internal sealed class ConnectionStrings(
    string? redis,
    string? postgres,
    EtcdOptions? etcd,
    SettingValue? redisSetting,
    SettingValue? postgresSetting,
    SettingValue? etcdSetting)
{
    public string? Redis => redis;

    public string? Postgres => postgres;

    public EtcdOptions? Etcd => etcd;

    public SettingValue? RedisSetting => redisSetting;

    public SettingValue? PostgresSetting => postgresSetting;

    public SettingValue? EtcdSetting => etcdSetting;

    public static ConnectionStrings Read(SettingValues given, List<string> problems)
    {
        var redis = given[SharedSettings.Redis];
        var postgres = given[SharedSettings.Postgres] ?? given[SharedSettings.Database];
        var etcd = given[SharedSettings.Etcd];
        return new ConnectionStrings(
            redis is null ? null : ReadRedis(redis, problems),
            postgres is null ? null : ReadPostgres(postgres, problems),
            etcd is null ? null : ReadEtcd(etcd, problems),
            redis,
            postgres,
            etcd);
    }

    private static readonly HashSet<string> s_etcdParameters =
        new(StringComparer.OrdinalIgnoreCase) { "Username", "Password", "CaFile", "CertificateFile", "KeyFile" };

    public const string InvalidAndRedacted = "invalid (the value is not shown because it may contain a password)";

    private static string? ReadRedis(SettingValue given, List<string> problems)
    {
        var text = RedisUrl.IsUrl(given.Text) ? RedisUrl.Parse(given.Text) : given.Text;
        try
        {
            if (text is not null && ConfigurationOptions.Parse(text).EndPoints.Count > 0)
            {
                // By default the Redis client fails permanently if the server is unavailable at startup.
                return text.Contains("abortConnect", StringComparison.OrdinalIgnoreCase)
                    ? text
                    : text + ",abortConnect=false";
            }
        }
        catch (ArgumentException exception) when (IsSafeToPrint(exception.ParamName, text!.Split(',')))
        {
            problems.Add($"{given.Source} contains the unknown Redis parameter {exception.ParamName}; remove it");
            return null;
        }
        catch (Exception exception) when (exception is ArgumentException or FormatException or OverflowException)
        {
            // The Redis client's error message may contain the password, so a generic message is reported instead.
        }

        problems.Add(
            $"{given.Source} is {InvalidAndRedacted}; allowed: " +
            "host:6379,password=…,ssl=false or redis://user:password@host:6379/0");
        return null;
    }

    private static string? FindUnknownEtcdParameter(string text)
    {
        var parts = text.Split(';');
        return parts.Skip(1).Select(part => part.Split('=')[0].Trim())
            .FirstOrDefault(name => !s_etcdParameters.Contains(name) && IsSafeToPrint(name, parts));
    }

    /// <summary>
    /// Returns whether text from a connection string is safe to print: it must be a parameter name, and not the tail of
    /// a password that contains the parameter separator.
    /// </summary>
    private static bool IsSafeToPrint(string? name, string[] parts) =>
        name is not null && name.All(char.IsAsciiLetter)
        && Array.FindIndex(parts, part => part.TrimStart().StartsWith($"{name}=", StringComparison.OrdinalIgnoreCase))
            is > 0 and var index
        && !parts[index - 1].TrimStart().StartsWith("password", StringComparison.OrdinalIgnoreCase);

    private static string? ReadPostgres(SettingValue given, List<string> problems)
    {
        if (DatabaseUrl.Parse(given.Text, out var unknown) is { } settings)
            return settings;
        problems.Add(unknown is null
            ? $"{given.Source} is {InvalidAndRedacted}; allowed: {DatabaseUrl.Allowed}"
            : $"{given.Source} contains the unknown PostgreSQL parameter {unknown}; remove it");
        return null;
    }

    private static EtcdOptions? ReadEtcd(SettingValue given, List<string> problems)
    {
        try
        {
            var options = EtcdOptions.Parse(given.Text);
            foreach (var (name, file) in ((string, string?)[])
            [
                ("CaFile", options.CaFile),
                ("CertificateFile", options.CertificateFile),
                ("KeyFile", options.KeyFile),
            ])
            {
                if (file is not null && !File.Exists(file))
                    problems.Add(
                        $"{given.Source} sets {name} to '{file}', which does not exist; allowed: an existing PEM file");
            }

            return options;
        }
        catch (FormatException) when (FindUnknownEtcdParameter(given.Text) is { } name)
        {
            problems.Add($"{given.Source} contains the unknown etcd parameter {name}; remove it");
            return null;
        }
        catch (FormatException)
        {
            problems.Add(
                $"{given.Source} is {InvalidAndRedacted}; allowed: comma-separated http://host:2379 URLs, " +
                "optionally followed by ;Username=…;Password=…");
            return null;
        }
    }
}
