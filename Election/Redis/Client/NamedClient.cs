using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// The client for a connection string in the host's configuration. It is shared by all of the host's elections, created
/// on first use, and disposed with the host.
/// </summary>
/// <param name="connectionString">The connection string.</param>
/// <param name="findHostClient">
/// Resolves the host's client, which is used instead if the connection string has no password, its login is refused,
/// and both are for the same database: on Azure, only that client has a token. Null if it must not be used.
/// </param>
internal sealed class NamedClient(
    RedisConnectionString connectionString, Func<IConnectionMultiplexer>? findHostClient = null) : IAsyncDisposable
{
    // The check fails the host's start, whereas the client connects only later.
    private readonly RedisConnectionString _connectionString = connectionString.RequireSupport();
    private readonly Lock _lock = new();
    private IConnectionMultiplexer? _client;
    private IConnectionMultiplexer? _hostClient;
    private volatile StoreUnavailableException? _refusal;

    /// <summary>Called once if the host's client is chosen.</summary>
    private Action? OnReplaced { get; init; }

    /// <summary>
    /// Looks up a named connection string. Used if the host has no Redis client with that name as its service key.
    /// </summary>
    /// <exception cref="InvalidOperationException">The host has no connection string with that name.</exception>
    public static NamedClient FromConfiguration(IServiceProvider services, string name, Action onReplaced)
    {
        var text = NamedConnectionString.Find(services, name) ?? throw new InvalidOperationException(
            $"This host has neither an {nameof(IConnectionMultiplexer)} with the key {UntrustedText.Name(name)} nor " +
            "a connection string of that name. Add one to the ConnectionStrings configuration section.");
        var hasClient = services.GetService<IServiceProviderIsService>()?.IsService(typeof(IConnectionMultiplexer));
        return new NamedClient(
            new RedisConnectionString(text, NamedConnectionString.Setting(name)),
            hasClient == true ? services.GetRequiredService<IConnectionMultiplexer> : null)
        {
            OnReplaced = onReplaced,
        };
    }

    /// <summary>Connects to the server, blocking the caller. Can be called again after it throws.</summary>
    /// <exception cref="StoreUnavailableException">The client cannot connect.</exception>
    public IConnectionMultiplexer Connect()
    {
        var options = _connectionString.CreateOptions();
        var mayUseHostClient = findHostClient is not null && string.IsNullOrEmpty(options.Password);
        // Otherwise a refused login may return a client that keeps reconnecting, which is the default on Azure.
        options.AbortOnConnectFail |= mayUseHostClient;
        // The client logs in several times per attempt, and a diagnosis only once.
        if (_refusal is { } refusal && Diagnose(options.Clone()) is { } problem && ErrorResponses.IsDenial(problem))
            throw new StoreUnavailableException(refusal.Message, refusal.InnerException) { IsDenied = true };
        _refusal = null;
        try
        {
            lock (_lock)
                return _hostClient ?? (_client ??= CreateClient(options));
        }
        catch (RedisConnectionException exception)
        {
            var error = RedisErrors.ForConnect(exception, _connectionString.Address, options, Diagnose(options));
            if (!mayUseHostClient || !error.IsDenied || (findHostClient!() is var host && !IsFor(host, options)))
            {
                _refusal = error.IsDenied && options.EndPoints.Count == 1 ? error : null;
                throw error;
            }

            return Adopt(host);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_client is { } client)
            await client.DisposeAsync();
    }

    private ConnectionMultiplexer CreateClient(ConfigurationOptions options)
    {
        var client = ConnectionMultiplexer.Connect(options.Clone());
        _connectionString.Address.AttachTo(client);
        return client;
    }

    private IConnectionMultiplexer Adopt(IConnectionMultiplexer host)
    {
        lock (_lock)
        {
            if ((_client ?? _hostClient) is { } chosen)
                return chosen;
            _hostClient = host;
        }

        OnReplaced?.Invoke();
        return host;
    }

    /// <summary>Blocks, as the caller's thread does for a connection attempt.</summary>
    private static string? Diagnose(ConfigurationOptions options)
    {
        options.SetDefaultPorts();
        return ServerDiagnosis.Run(options.EndPoints[0], new ClientSettings(options), options.ServiceName);
    }

    private static bool IsFor(IConnectionMultiplexer client, ConfigurationOptions named)
    {
        var options = client.CopyOptions();
        options.SetDefaultPorts();
        var servers = options.EndPoints.Where(server => !RedisAddress.CannotResolve(server));
        return options.ServiceName == named.ServiceName &&
            client.GetDatabase().Database == (named.DefaultDatabase ?? 0) &&
            servers.Select(RedisErrors.Name).ToHashSet(StringComparer.OrdinalIgnoreCase)
                .SetEquals(named.EndPoints.Select(RedisErrors.Name));
    }
}
