using AspireElection.Timing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>The client for a connection string of the host's configuration: one for all its elections, made when it is first needed, and ended with the host.</summary>
internal sealed class NamedClient(string settings) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private IConnectionMultiplexer? _client;

    /// <summary>Where the host has neither a client with that key nor such a connection string.</summary>
    /// <exception cref="InvalidOperationException">It has none.</exception>
    public static NamedClient Of(IServiceProvider services, string name) => new(
        services.GetService<IConfiguration>()?.GetConnectionString(name) ?? throw new InvalidOperationException(
            $"This host has neither an {nameof(IConnectionMultiplexer)} with the key {ForeignText.Name(name)} nor a connection string of that name (ConnectionStrings:NAME)."));

    /// <summary>Waits for the server. Called again after it threw.</summary>
    /// <exception cref="StoreUnavailableException">The client cannot connect.</exception>
    public IConnectionMultiplexer Connect()
    {
        try
        {
            lock (_gate)
                return _client ??= ConnectionMultiplexer.Connect(settings);
        }
        catch (RedisConnectionException exception)
        {
            var options = ConfigurationOptions.Parse(settings);
            options.SetDefaultPorts();
            // The caller is a background task that has just blocked on the connection attempt.
            var diagnosis = ServerDiagnosis
                .RunAsync(options.EndPoints[0], options, options.ServiceName, BootClock.Instance)
                .GetAwaiter().GetResult();
            throw RedisErrors.OfConnect(exception, options, diagnosis);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_client is { } client)
            await client.DisposeAsync();
    }
}
