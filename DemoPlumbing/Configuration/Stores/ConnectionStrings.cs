using AspireElection.DemoPlumbing.Settings;
using AspireElection.Stores.Etcd;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Redis;
using Npgsql;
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
        var url = RedisUrl.Parse(given.Text);
        // The worker's own client needs StackExchange.Redis's format, which cannot escape a comma.
        var hasComma = $"{url?.User}{url?.Password}".Contains(',');
        if (hasComma || new RedisConnectionString(given.Text, given.Source).Problem is not null)
        {
            problems.Add(FindUnknownRedisParameter(given.Text) is { } name
                ? $"{given.Source} contains the unknown Redis parameter {name}; remove it"
                : $"{given.Source} is {InvalidAndRedacted}; allowed: {RedisConnectionString.Formats}");
            return null;
        }

        var text = url?.ToString(includePassword: true) ?? given.Text;
        // By default the Redis client fails permanently if the server is unavailable at startup.
        return text.Contains("abortConnect", StringComparison.OrdinalIgnoreCase) ? text : text + ",abortConnect=false";
    }

    private static string? FindUnknownRedisParameter(string text)
    {
        if (RedisUrl.IsUrl(text))
            return null;

        try
        {
            ConfigurationOptions.Parse(text);
            return null;
        }
        catch (Exception exception) when (exception is ArgumentException or FormatException or OverflowException)
        {
            var name = (exception as ArgumentException)?.ParamName;
            return IsSafeToPrint(name, text.Split(',')) ? name : null;
        }
    }

    private static string? FindUnknownPostgresParameter(string text)
    {
        // If an @ follows, the question mark was part of an unescaped password.
        if (!LibpqSyntax.IsUrl(text) || text.Split('?', 2) is not [_, var query] || query.Contains('@'))
            return null;

        var parts = query.Split('&');
        return parts.Select(part => part.Split('=')[0])
            .FirstOrDefault(name => !LibpqParameters.IsKnown(name) && IsSafeToPrint(name, parts));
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
    private static bool IsSafeToPrint(string? name, string[] parts)
    {
        if (name is null || !name.All(letter => char.IsAsciiLetter(letter) || letter == '_'))
            return false;

        return parts.TakeWhile(part => !part.Contains("password", StringComparison.OrdinalIgnoreCase))
            .Any(part => part.TrimStart().StartsWith($"{name}=", StringComparison.OrdinalIgnoreCase));
    }

    private static string? ReadPostgres(SettingValue given, List<string> problems)
    {
        if (PostgresConnectionString.TryRead(given.Text, out var converted, out var problem))
        {
            var settings = new NpgsqlConnectionStringBuilder(converted);
            if (PostgresConnectionString.HasPlausibleHost(settings))
                return settings.ConnectionString;
        }
        else if (PostgresConnectionString.TryRead(given.Text, out _, out _, LibpqVariables.None))
        {
            // The string is valid, so the problem names one of libpq's variables.
            problems.Add($"{given.Source} {problem}");
            return null;
        }

        problems.Add(FindUnknownPostgresParameter(given.Text) is { } name
            ? $"{given.Source} contains the unknown PostgreSQL parameter {name}; remove it"
            : $"{given.Source} is {InvalidAndRedacted}; allowed: {PostgresConnectionString.Formats}");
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
