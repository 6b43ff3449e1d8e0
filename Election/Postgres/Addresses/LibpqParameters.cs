using System.Globalization;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Converts libpq's parameters to the Npgsql settings that have the same effect.</summary>
internal static class LibpqParameters
{
    private static readonly Dictionary<string, string> KeywordNames = new(StringComparer.OrdinalIgnoreCase)
    {
        ["host"] = "Host",
        ["hostaddr"] = "Host",
        ["dbname"] = "Database",
        ["user"] = "Username",
        ["password"] = "Password",
        ["passfile"] = "Passfile",
        ["sslrootcert"] = "Root Certificate",
        ["sslcert"] = "SSL Certificate",
        ["sslkey"] = "SSL Key",
        ["sslpassword"] = "SSL Password",
        ["sslnegotiation"] = "SSL Negotiation",
        ["gssencmode"] = "GSS Encryption Mode",
        ["channel_binding"] = "Channel Binding",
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

    /// <summary>The parameters whose meaning depends on others.</summary>
    private static readonly HashSet<string> ConvertedKeywords =
        new(StringComparer.OrdinalIgnoreCase) { "port", "ssl", "sslmode" };

    private static bool IsKnown(string keyword) =>
        KeywordNames.ContainsKey(keyword) || IgnoredKeywords.Contains(keyword) || ConvertedKeywords.Contains(keyword);

    /// <exception cref="FormatException">A parameter is unknown or invalid. Do not show the message.</exception>
    /// <exception cref="ArgumentException">Npgsql rejects a value. Do not show the message.</exception>
    public static NpgsqlConnectionStringBuilder Convert(IEnumerable<KeyValuePair<string, string>> parameters)
    {
        var settings = new NpgsqlConnectionStringBuilder();
        var others = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (keyword, value) in parameters)
        {
            // An empty mode, as from an unset variable, must not select the default.
            if (value.Length == 0 && keyword != "sslmode")
                continue;

            if (KeywordNames.TryGetValue(keyword, out var name))
                settings[name] = value;
            else if (IsKnown(keyword))
                others[keyword] = value;
            else
                throw new FormatException();
        }

        SetPorts(settings, others.GetValueOrDefault("port", "").Split(','));
        var sslMode = ApplySslFlag(others.GetValueOrDefault("ssl"), others.GetValueOrDefault("sslmode"));
        SetSslMode(settings, sslMode, hasRoot: RootCertificate.Find(settings.RootCertificate) is not null);
        // Npgsql rejects this setting for a single host, and the store checks by itself that the server is a primary.
        if (settings.Host?.Contains(',') != true)
            settings.TargetSessionAttributes = null;

        return settings;
    }

    private static void SetPorts(NpgsqlConnectionStringBuilder settings, string[] ports)
    {
        var hosts = (settings.Host ?? "").Split(',');
        if (ports is [""])
            return;

        if (ports is [var port])
            settings.Port = ParsePort(port);
        else if (ports.Length == hosts.Length)
            settings.Host = string.Join(',', hosts.Zip(ports, AppendPort));
        else
            throw new FormatException();
    }

    private static string AppendPort(string host, string port)
    {
        if (port.Length == 0)
            return host;

        var name = host.Contains(':') ? $"[{host}]" : host;
        return FormattableString.Invariant($"{name}:{ParsePort(port)}");
    }

    private static int ParsePort(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0
            ? port
            : throw new FormatException();

    private static string? ApplySslFlag(string? flag, string? mode) => flag switch
    {
        null => mode,
        "true" => mode?.StartsWith("verify", StringComparison.OrdinalIgnoreCase) == true ? mode : "require",
        _ => throw new FormatException(),
    };

    private static void SetSslMode(NpgsqlConnectionStringBuilder settings, string? text, bool hasRoot)
    {
        SslMode? mode = text?.ToUpperInvariant() switch
        {
            null => null,
            "DISABLE" => SslMode.Disable,
            "ALLOW" => SslMode.Allow,
            "PREFER" => SslMode.Prefer,
            // With a root certificate, libpq verifies the issuer in this mode. Npgsql's Require never does.
            "REQUIRE" when hasRoot => SslMode.VerifyCA,
            "REQUIRE" or "NO-VERIFY" => SslMode.Require,
            // Without a root certificate, libpq refuses this mode, and Npgsql would accept any public certificate.
            "VERIFY-CA" or "VERIFYCA" => hasRoot ? SslMode.VerifyCA : SslMode.VerifyFull,
            "VERIFY-FULL" or "VERIFYFULL" => SslMode.VerifyFull,
            _ => throw new FormatException(),
        };

        // Anyone can get a certificate from a public issuer, so libpq always checks the host name as well.
        if (settings.RootCertificate == RootCertificate.SystemIssuers)
        {
            settings.RootCertificate = null;
            mode = SslMode.VerifyFull;
        }

        if (mode is not null)
            settings.SslMode = mode.Value;
    }
}
