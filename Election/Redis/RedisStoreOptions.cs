using System.Net;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Options of the Redis store.</summary>
public sealed class RedisStoreOptions
{
    private const string FormatHelp = "expected the format of StackExchange.Redis, such as host:6379,password=…";

    /// <summary>
    /// A StackExchange.Redis connection string, such as <c>redis:6379,password=…</c>. Its client is shared by the
    /// host's elections and disposed with the host. It takes precedence over a name passed to <c>UseRedis</c>. The
    /// default, null, uses that name, or else the host's <see cref="IConnectionMultiplexer"/>.
    /// </summary>
    public string? ConnectionString { get; set; }

    /// <summary>
    /// The prefix of all keys and channels, such as <c>shop:</c>. It consists of letters, digits and <c>. _ -</c>, ends
    /// with a colon, and must be the same on every node. The default is no prefix.
    /// </summary>
    public string KeyPrefix { get; set => field = value ?? ""; } = "";

    /// <summary>
    /// The number of replicas that must confirm each term and renewal. Count every replica that could be promoted. The
    /// default, 0, disables confirmation.
    /// </summary>
    public int ConfirmByReplicas { get; set; }

    /// <param name="hasClient">Whether the application has passed an existing client.</param>
    internal IEnumerable<string> Validate(bool hasClient)
    {
        if (ConnectionString is not null && hasClient)
            yield return $"{nameof(ConnectionString)} is set, but UseRedis was also given a client; remove one of them";
        else if (ConnectionString is not null && FindProblem(ConnectionString) is { } problem)
            yield return $"{nameof(ConnectionString)} {problem}; {FormatHelp}";
        if (KeyPrefixes.FindProblem(KeyPrefix) is { } prefixProblem)
            yield return $"{nameof(KeyPrefix)} {prefixProblem}";
        if (ConfirmByReplicas < 0)
            yield return $"{nameof(ConfirmByReplicas)} is {ConfirmByReplicas}; allowed: 0 or more";
    }

    private static string? FindProblem(string connectionString)
    {
        if (string.IsNullOrWhiteSpace(connectionString))
            return "is empty";
        try
        {
            var endpoints = ConfigurationOptions.Parse(connectionString).EndPoints;
            if (endpoints.Count == 0)
                return "names no server";
            // The client would accept a URL as a host name, and connection errors would then show its password.
            if (endpoints.OfType<DnsEndPoint>().Any(e => e.Host.AsSpan().ContainsAny('/', '@')))
                return "is a URL";
            return null;
        }
        catch (Exception exception) when (exception is ArgumentException or FormatException)
        {
            // The client's message quotes the input, which may be part of a password.
            return "has an unknown keyword or an invalid value (not shown: it may contain a password)";
        }
    }
}
