using AspireElection.Timing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// The client for a connection string in the host's configuration. It is shared by all of the host's elections, created
/// on first use, and disposed with the host.
/// </summary>
internal sealed class NamedClient(string connectionString) : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private IConnectionMultiplexer? _client;

    /// <summary>
    /// Looks up a named connection string. Used if the host has no Redis client with that name as its service key.
    /// </summary>
    /// <exception cref="InvalidOperationException">The host has no connection string with that name.</exception>
    public static NamedClient FromConfiguration(IServiceProvider services, string name) => new(
        services.GetService<IConfiguration>()?.GetConnectionString(name) ?? throw new InvalidOperationException(
            $"This host has neither an {nameof(IConnectionMultiplexer)} with the key {UntrustedText.Name(name)} nor " +
            "a connection string of that name. Add one to the ConnectionStrings configuration section."));

    /// <summary>Connects to the server, blocking the caller. Can be called again after it throws.</summary>
    /// <exception cref="StoreUnavailableException">The client cannot connect.</exception>
    public IConnectionMultiplexer Connect()
    {
        try
        {
            lock (_lock)
                return _client ??= ConnectionMultiplexer.Connect(connectionString);
        }
        catch (RedisConnectionException exception)
        {
            var options = ConfigurationOptions.Parse(connectionString);
            options.SetDefaultPorts();
            // The caller is a background task that has just blocked on the connection attempt.
            var diagnosis = ServerDiagnosis
                .RunAsync(options.EndPoints[0], options, options.ServiceName, BootClock.Instance)
                .GetAwaiter().GetResult();
            throw RedisErrors.ForConnect(exception, options, diagnosis);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_client is { } client)
            await client.DisposeAsync();
    }
}
