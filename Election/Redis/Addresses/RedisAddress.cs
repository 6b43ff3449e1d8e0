using System.Net;
using System.Runtime.CompilerServices;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>What a message may show of a client's servers and exceptions. See <see cref="DoubtfulAddress"/>.</summary>
internal sealed class RedisAddress
{
    private const string ClientSetting = "the connection string of the application's client";

    private static readonly ConditionalWeakTable<IConnectionMultiplexer, RedisAddress> s_ofClients = [];

    private readonly string? _setting;

    /// <param name="servers">The configured servers.</param>
    /// <param name="options">The client's other settings, if they could be parsed.</param>
    /// <param name="mayHaveSplitPassword">Whether one of the servers may be the end of the password.</param>
    /// <param name="setting">Where the address was configured, or null if the application created the client.</param>
    public RedisAddress(EndPoint[] servers, ConfigurationOptions? options, bool mayHaveSplitPassword, string? setting)
    {
        string?[] names = [options?.User, options?.ServiceName, options?.SslHost, .. servers.Select(RedisErrors.Name)];
        var hasDoubtfulName = names.Any(DoubtfulAddress.IsName) || DoubtfulAddress.IsText(options?.ClientName);
        IsDoubtful = mayHaveSplitPassword || hasDoubtfulName || servers.Any(CannotResolve);
        _setting = setting;
    }

    public bool IsDoubtful { get; }

    /// <summary>What to do about the connection string of a client that the application creates.</summary>
    public static string ClientAdvice =>
        $"check that {ClientSetting} has the form host:6379,password=…, because StackExchange.Redis reads no URLs";

    private string Advice => _setting is null
        ? ClientAdvice
        : $"check that {_setting} has the form {RedisConnectionString.Formats}";

    public static RedisAddress Of(IConnectionMultiplexer client) => s_ofClients.GetValue(client, Inspect);

    /// <summary>Unlike on PostgreSQL, a leading @ does not name a socket.</summary>
    public static bool CannotResolve(EndPoint server) =>
        server is DnsEndPoint name && (DoubtfulAddress.IsHost(name.Host) || name.Host.Contains('@'));

    public static bool LacksPort(EndPoint? server) => server is DnsEndPoint { Port: 0 } or IPEndPoint { Port: 0 };

    /// <summary>Keeps this decision for a client, whose options do not have the order of the string.</summary>
    public void AttachTo(IConnectionMultiplexer client) => s_ofClients.AddOrUpdate(client, this);

    public string Describe(IEnumerable<EndPoint> servers) =>
        IsDoubtful ? DoubtfulAddress.Placeholder : string.Join(", ", servers.Select(RedisErrors.Name));

    /// <param name="servers">The result of <see cref="Describe"/>.</param>
    /// <param name="problem">The problem and its remedy.</param>
    /// <param name="cause">The client's exception, if any.</param>
    public StoreUnavailableException CreateException(string servers, string problem, Exception? cause)
    {
        var message = $"redis {servers} {problem}";
        var isDenied = ErrorResponses.IsDenial(problem);
        return IsDoubtful
            ? new($"{message}; {Advice}", DoubtfulAddress.Conceal(cause)) { IsDenied = isDenied }
            : new(message, cause) { IsDenied = isDenied };
    }

    private static RedisAddress Inspect(IConnectionMultiplexer client)
    {
        var options = client.CopyOptions();
        EndPoint[] servers = [.. options.EndPoints];
        var hasPassword = !string.IsNullOrEmpty(options.Password);
        var mayHaveSplitPassword = hasPassword && servers.Length > 1 && servers.Any(LacksPort);
        return new RedisAddress(servers, options, mayHaveSplitPassword, setting: null);
    }
}
