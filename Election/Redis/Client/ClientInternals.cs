using System.Net.Security;
using System.Runtime.CompilerServices;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Reads a multiplexer's live options, certificate callbacks and Sentinel connection, which StackExchange.Redis does
/// not expose. They are unavailable if the application wraps the multiplexer, or if a later client version renames the
/// members.
/// </summary>
internal static class ClientInternals
{
    /// <summary>The options instance that the client reads while it runs; null if it is inaccessible.</summary>
    public static ConfigurationOptions? LiveOptions(this IConnectionMultiplexer connection) =>
        Read(connection, static client => RawConfig(client));

    /// <summary>The client's connection to the Sentinels; null unless it connected with a service name.</summary>
    public static ConnectionMultiplexer? Sentinels(this IConnectionMultiplexer connection) =>
        Read(connection, static client => SentinelConnection(client));

    /// <summary>
    /// A copy of the client's options. If it has to be parsed from the connection string, it lacks callbacks.
    /// </summary>
    public static ConfigurationOptions CopyOptions(this IConnectionMultiplexer connection)
    {
        if (connection.LiveOptions() is { } options)
            return options.Clone();
        return string.IsNullOrWhiteSpace(connection.Configuration)
            ? new ConfigurationOptions()
            : ConfigurationOptions.Parse(connection.Configuration, ignoreUnknown: true);
    }

    /// <summary>The callbacks that the options' certificate events and <c>TrustIssuer</c> have set.</summary>
    public static CertificateCallbacks CertificateCallbacks(this ConfigurationOptions options)
    {
        try
        {
            return new CertificateCallbacks(ValidationCallback(options), SelectionCallback(options));
        }
        catch (MissingMemberException)
        {
            return new CertificateCallbacks(null, null);
        }
    }

    private static T? Read<T>(IConnectionMultiplexer connection, Func<ConnectionMultiplexer, T?> member)
        where T : class
    {
        try
        {
            return connection is ConnectionMultiplexer client ? member(client) : null;
        }
        catch (MissingMemberException)
        {
            return null;
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_RawConfig")]
    private static extern ConfigurationOptions RawConfig(ConnectionMultiplexer client);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "sentinelConnection")]
    private static extern ref ConnectionMultiplexer? SentinelConnection(ConnectionMultiplexer client);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_CertificateValidationCallback")]
    private static extern RemoteCertificateValidationCallback? ValidationCallback(ConfigurationOptions options);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_CertificateSelectionCallback")]
    private static extern LocalCertificateSelectionCallback? SelectionCallback(ConfigurationOptions options);
}

/// <summary>How the client validates the server's certificate and selects its own. Null means the default.</summary>
internal sealed record CertificateCallbacks(
    RemoteCertificateValidationCallback? Validation, LocalCertificateSelectionCallback? Selection);
