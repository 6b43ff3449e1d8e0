using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;

namespace AspireElection.DemoPlumbing.Stores;

/// <summary>
/// Converts a PostgreSQL URI, libpq keyword string or Npgsql connection string to an Npgsql connection string.
/// </summary>
internal static partial class DatabaseUrl
{
    /// <summary>Describes the accepted formats, for error messages.</summary>
    public const string Allowed =
        "postgres://user:password@host:5432/database, host=… user=… password=… dbname=…, " +
        "or an Npgsql connection string";

    private static readonly Dictionary<string, string> KeywordNames = new(StringComparer.OrdinalIgnoreCase)
    {
        ["host"] = "Host",
        ["hostaddr"] = "Host",
        ["port"] = "Port",
        ["dbname"] = "Database",
        ["user"] = "Username",
        ["password"] = "Password",
        ["passfile"] = "Passfile",
        ["sslmode"] = "SSL Mode",
        ["sslrootcert"] = "Root Certificate",
        ["sslcert"] = "SSL Certificate",
        ["sslkey"] = "SSL Key",
        ["sslpassword"] = "SSL Password",
        ["sslnegotiation"] = "SSL Negotiation",
        ["channel_binding"] = "Channel Binding",
        ["gssencmode"] = "GSS Encryption Mode",
        ["krbsrvname"] = "Kerberos Service Name",
        ["connect_timeout"] = "Timeout",
        ["application_name"] = "Application Name",
        ["client_encoding"] = "Client Encoding",
        ["options"] = "Options",
        ["search_path"] = "Search Path",
        ["target_session_attrs"] = "Target Session Attributes",
        // Prisma uses these parameter names.
        ["schema"] = "Search Path",
        ["connection_limit"] = "Maximum Pool Size",
    };

    /// <summary>
    /// Database URL parameters that are accepted and ignored. The PostgreSQL store derives the keep-alive settings of
    /// each session from the lease duration, and it detects a connection pooler itself.
    /// </summary>
    private static readonly HashSet<string> IgnoredKeywords = new(StringComparer.OrdinalIgnoreCase)
    {
        "keepalives", "keepalives_idle", "keepalives_interval", "keepalives_count", "tcp_user_timeout", "pgbouncer",
        "pool_timeout", "uselibpqcompat",
    };

    /// <summary>
    /// Returns the Npgsql connection string, or null if the text is not valid in any supported format.
    /// </summary>
    /// <param name="text">The configured PostgreSQL URI, libpq keyword string or Npgsql connection string.</param>
    /// <param name="unknown">The name of the unknown parameter that caused the failure, if it is safe to print.</param>
    public static string? Parse(string text, out string? unknown)
    {
        unknown = null;
        try
        {
            var settings = ParseUri(text) ?? ParseKeywords(text) ?? new NpgsqlConnectionStringBuilder(text);
            return string.IsNullOrWhiteSpace(settings.Host) ? null : settings.ConnectionString;
        }
        catch (UnknownParameterException exception)
        {
            unknown = exception.Name;
            return null;
        }
        catch (Exception exception)
            when (exception is ArgumentException or FormatException or OverflowException or InvalidCastException)
        {
            // Npgsql's error message may contain the password, so the caller reports the accepted formats instead.
            return null;
        }
    }

    private static NpgsqlConnectionStringBuilder? ParseUri(string text)
    {
        if (UriPattern().Match(text) is not { Success: true } match)
            return null;
        var settings = new NpgsqlConnectionStringBuilder();
        var authority = match.Groups["authority"].Value;
        var at = authority.LastIndexOf('@');
        if (at >= 0)
        {
            var user = authority[..at].Split(':', 2);
            Set(settings, "user", Decode(user[0]));
            if (user.Length == 2)
                Set(settings, "password", Decode(user[1]));
        }

        SetHosts(settings, authority[(at + 1)..]);
        Set(settings, "dbname", Decode(match.Groups["database"].Value));
        var query = match.Groups["query"].Value;
        foreach (var pair in query.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = pair.Split('=', 2);
            var name = Decode(parts[0]);
            // If an @ follows in the URI's query, the question mark was part of an unescaped password, which must not
            // be printed.
            if (!IsKnown(name) && parts.Length == 2 && !query.Contains('@', StringComparison.Ordinal) &&
                ParameterNamePattern().IsMatch(name))
                throw new UnknownParameterException(name);
            Set(settings, name, parts.Length == 2 ? Decode(parts[1]) : throw new FormatException());
        }

        return settings;
    }

    /// <summary>
    /// Sets a single host and its port as separate keywords, or several hosts as one Npgsql host list.
    /// </summary>
    private static void SetHosts(NpgsqlConnectionStringBuilder settings, string hosts)
    {
        if (hosts.Contains(',', StringComparison.Ordinal))
        {
            Set(settings, "host", Decode(hosts));
            return;
        }

        var match = HostPattern().Match(hosts);
        if (!match.Success)
            throw new FormatException();
        Set(settings, "host", Decode(match.Groups["host"].Value).Trim('[', ']'));
        Set(settings, "port", match.Groups["port"].Value);
    }

    /// <summary>
    /// Parses libpq <c>key=value</c> pairs, which are quoted with <c>'</c> and escaped with <c>\</c>.
    /// </summary>
    private static NpgsqlConnectionStringBuilder? ParseKeywords(string text)
    {
        // "Host=a;Username=b" is an Npgsql connection string, but would parse here as a single libpq key=value pair.
        if (NpgsqlPattern().IsMatch(QuotedPattern().Replace(text, string.Empty)))
            return null;
        var rest = text.Trim();
        var settings = new NpgsqlConnectionStringBuilder();
        while (rest.Length > 0)
        {
            var match = KeywordPattern().Match(rest);
            // One known keyword identifies the libpq format. An unknown first keyword may be an Npgsql keyword that
            // contains a space.
            if (!match.Success || !IsKnown(match.Groups["key"].Value))
                return settings.Count == 0 ? null : throw new FormatException();
            var value = match.Groups["quoted"].Success ? match.Groups["quoted"].Value : match.Groups["plain"].Value;
            Set(settings, match.Groups["key"].Value, EscapePattern().Replace(value, "$1"));
            rest = rest[match.Length..];
        }

        return settings;
    }

    private static void Set(NpgsqlConnectionStringBuilder settings, string keyword, string value)
    {
        if (value.Length == 0 || IgnoredKeywords.Contains(keyword))
            return;
        if (!KeywordNames.TryGetValue(keyword, out var name))
            throw new FormatException();
        if (name is "Port" && int.Parse(value, NumberStyles.None, CultureInfo.InvariantCulture) is < 1 or > 65535)
            throw new FormatException();
        // Npgsql spells modes such as verify-full without the hyphen, and its Require mode is equivalent to no-verify.
        settings[name] = name is not "SSL Mode" ? value
            : value.Equals("no-verify", StringComparison.OrdinalIgnoreCase) ? "Require"
            : value.Replace("-", string.Empty, StringComparison.Ordinal);
    }

    private static bool IsKnown(string keyword) =>
        KeywordNames.ContainsKey(keyword) || IgnoredKeywords.Contains(keyword);

    private static string Decode(string text) =>
        BadEscape().IsMatch(text) ? throw new FormatException() : System.Uri.UnescapeDataString(text);

    [GeneratedRegex(
        @"\Apostgres(?:ql)?://(?<authority>[^/?]*)(?:/(?<database>[^?/]*))?(?:\?(?<query>.*))?\z",
        RegexOptions.IgnoreCase)]
    private static partial Regex UriPattern();

    [GeneratedRegex(@"\A(?<host>\[[0-9a-fA-F:.%]+\]|[^:\[\]]*)(?::(?<port>[0-9]{1,5}))?\z")]
    private static partial Regex HostPattern();

    [GeneratedRegex(@"\A(?<key>\w+)\s*=\s*(?:'(?<quoted>(?:[^'\\]|\\.)*)'|(?<plain>(?:[^\s'\\]|\\.)*))(?:\s+|\z)")]
    private static partial Regex KeywordPattern();

    [GeneratedRegex(@"'(?:[^'\\]|\\.)*'")]
    private static partial Regex QuotedPattern();

    [GeneratedRegex(@";\s*\w[\w ]*=")]
    private static partial Regex NpgsqlPattern();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex EscapePattern();

    [GeneratedRegex("%(?![0-9a-fA-F]{2})")]
    private static partial Regex BadEscape();

    [GeneratedRegex(@"\A[a-zA-Z][a-zA-Z_]{1,40}\z")]
    private static partial Regex ParameterNamePattern();

    private sealed class UnknownParameterException(string name) : FormatException
    {
        public string Name => name;
    }
}
