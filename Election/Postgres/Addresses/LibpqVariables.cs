using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Applies libpq's TLS environment variables, which are the defaults of its parameters. Npgsql itself reads those for
/// certificate files, <c>PGSSLNEGOTIATION</c> and <c>PGGSSENCMODE</c>.
/// </summary>
/// <param name="environment">Returns the value of an environment variable.</param>
internal sealed class LibpqVariables(Func<string, string?> environment)
{
    private const string ModeVariable = "PGSSLMODE";
    private const string BindingVariable = "PGCHANNELBINDING";

    // Some platforms set no-verify, which is a mode of node-postgres.
    private static readonly string[] SslModes =
        ["disable", "allow", "prefer", "require", "verify-ca", "verify-full", "no-verify"];

    private static readonly string[] ChannelBindings = ["disable", "prefer", "require"];

    public static LibpqVariables OfProcess { get; } = new(Environment.GetEnvironmentVariable);

    public static LibpqVariables None { get; } = new(_ => null);

    /// <summary>Adds the parameters that the string omits and a variable provides.</summary>
    /// <param name="parameters">The parameters of a valid string.</param>
    /// <returns>Why a variable cannot be applied, as the rest of a sentence about the string, or null.</returns>
    public string? ApplyTo(List<KeyValuePair<string, string>> parameters)
    {
        if (!TryAddDefault(parameters, "channel_binding", Read(BindingVariable), ChannelBindings))
            return DescribeInvalid(BindingVariable, ChannelBindings);

        // libpq ignores the mode for a Unix-domain socket, whereas Npgsql would require TLS, which none offers.
        if (LibpqParameters.Convert(parameters).Host!.Split(',').All(IsSocket))
            return null;

        var mode = Read(ModeVariable) ?? (Read("PGREQUIRESSL") is ['1', ..] ? "require" : null);
        if (!TryAddDefault(parameters, "sslmode", mode, SslModes))
            return DescribeInvalid(ModeVariable, SslModes);

        if (LibpqParameters.Convert(parameters).SslMode == SslMode.Disable)
            return null;

        if (Read("PGSSLROOTCERT") == RootCertificate.SystemIssuers && !Has(parameters, "sslrootcert"))
            parameters.Add(new("sslrootcert", RootCertificate.SystemIssuers));

        return FindUnsupported(LibpqParameters.Convert(parameters)) is { } name
            ? $"depends on the environment variable {name}, which Npgsql cannot enforce; to connect without that " +
                "protection, remove the variable or use Npgsql's format"
            : null;
    }

    private static bool TryAddDefault(
        List<KeyValuePair<string, string>> parameters, string keyword, string? value, string[] allowed)
    {
        if (value is null || Has(parameters, keyword))
            return true;

        parameters.Add(new(keyword, value));
        return allowed.Contains(value, StringComparer.OrdinalIgnoreCase);
    }

    private static bool Has(List<KeyValuePair<string, string>> parameters, string keyword) => parameters.Exists(
        parameter => parameter.Key.Equals(keyword, StringComparison.OrdinalIgnoreCase) && parameter.Value.Length > 0);

    private static bool IsSocket(string host) => host.StartsWith('@') || Path.IsPathRooted(host);

    private string DescribeInvalid(string name, string[] allowed) =>
        $"depends on the environment variable {name}, which is '{UntrustedText.Line(Read(name))}'; " +
        $"set it to one of {string.Join(", ", allowed)}";

    /// <summary>Returns a variable with which libpq would refuse a connection that Npgsql accepts, or null.</summary>
    private string? FindUnsupported(NpgsqlConnectionStringBuilder settings)
    {
        if (string.Equals(Read("PGSSLMINPROTOCOLVERSION"), "TLSv1.3", StringComparison.OrdinalIgnoreCase))
            return "PGSSLMINPROTOCOLVERSION";
        if (Read("PGSSLCERTMODE") is not (null or "allow"))
            return "PGSSLCERTMODE";

        string[] revocationLists = RootCertificate.IsVerified(settings) ? ["PGSSLCRL", "PGSSLCRLDIR"] : [];
        return revocationLists.FirstOrDefault(name => Read(name) is not null);
    }

    /// <summary>An empty variable counts as unset, because that is how shells and Compose files clear one.</summary>
    private string? Read(string name) => environment(name) is { Length: > 0 } value ? value : null;
}
