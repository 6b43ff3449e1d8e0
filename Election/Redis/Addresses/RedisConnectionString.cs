using System.Net;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>A Redis URL or a StackExchange.Redis connection string, wherever it was configured.</summary>
internal sealed class RedisConnectionString
{
    public const string Formats =
        "host:6379,password=… or redis://user:password@host:6379/0 (rediss:// for TLS), without quotes";

    private const string InvalidHost = "has an invalid host name (not shown: it may contain a password)";

    private const string InvalidUrl =
        "is not a valid Redis URL (not shown: it may contain a password); percent-encode the password, and remove " +
        "any query or options";

    private readonly ConfigurationOptions? _options;
    private readonly string _setting;

    /// <param name="text">The connection string, which may be invalid.</param>
    /// <param name="setting">Where it was configured, for errors.</param>
    public RedisConnectionString(string text, string setting)
    {
        _setting = setting;
        _options = RedisUrl.Parse(text) ?? ParseWithClient(text);
        Problem = FindProblem(text, _options);
        var servers = _options?.EndPoints.ToArray() ?? [];
        Address = new RedisAddress(servers, _options, MayHaveSplitPassword(text, servers), setting);
    }

    /// <summary>Why the string is invalid, as the rest of a sentence about its setting; otherwise null.</summary>
    public string? Problem { get; }

    public RedisAddress Address { get; }

    /// <summary>Returns this string, unless the client's version rules it out.</summary>
    /// <inheritdoc cref="SentinelSupport.Require" path="/exception"/>
    public RedisConnectionString RequireSupport()
    {
        SentinelSupport.Require(_options);
        return this;
    }

    /// <summary>Returns new options for a client, without the hosts that cannot exist.</summary>
    /// <exception cref="StoreUnavailableException">The string names no server that could be reached.</exception>
    public ConfigurationOptions CreateOptions()
    {
        var options = _options?.Clone() ?? new ConfigurationOptions();
        foreach (var server in options.EndPoints.Where(RedisAddress.CannotResolve).ToList())
            options.EndPoints.Remove(server);

        if (options.EndPoints.Count == 0)
            throw new StoreUnavailableException($"redis: {_setting} {Problem ?? InvalidHost}; expected {Formats}");

        return options;
    }

    private static ConfigurationOptions? ParseWithClient(string text)
    {
        try
        {
            return ConfigurationOptions.Parse(text);
        }
        catch (Exception exception) when (DoubtfulAddress.IsParseError(exception))
        {
            return null;
        }
    }

    private static string? FindProblem(string text, ConfigurationOptions? options)
    {
        if (string.IsNullOrWhiteSpace(text))
            return "is empty";

        var problem = options?.EndPoints switch
        {
            null => DoubtfulAddress.Unparsable,
            [] => "names no server",
            var servers when servers.Any(IsPartOfUrl) => InvalidHost,
            _ => null,
        };
        if (problem is null)
            return null;
        if (DoubtfulAddress.IsQuoted(text))
            return DoubtfulAddress.Quoted;

        return RedisUrl.IsUrl(text) ? InvalidUrl : problem;
    }

    private static bool IsPartOfUrl(EndPoint server) =>
        server is DnsEndPoint name && name.Host.AsSpan().ContainsAny('/', '@');

    /// <summary>The client ends a password at its first comma, and takes the rest for a host without a port.</summary>
    private static bool MayHaveSplitPassword(string text, EndPoint[] servers)
    {
        var afterPassword = text.Split(',', StringSplitOptions.TrimEntries)
            .SkipWhile(part => !part.Split('=')[0].TrimEnd().EndsWith("password", StringComparison.OrdinalIgnoreCase))
            .Skip(1);
        return afterPassword.Select(EndPointCollection.TryParse)
            .Any(server => RedisAddress.LacksPort(server) && servers.Contains(server));
    }
}
