using AspireElection.Timing;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Connects on first use and off the caller's thread, because creating a client blocks on the server and can throw
/// while the server is unavailable.
/// </summary>
/// <param name="connect">Creates a client, or what wraps one. It is called again after it throws.</param>
internal sealed class LazyConnection<T>(Func<T> connect)
    where T : class
{
    private readonly Lock _lock = new();
    private readonly LoginThrottle _logins =
        new(error => error is StoreUnavailableException { IsDenied: true }, BootClock.Instance, loginsPerAttempt: 2);

    private volatile Task<T>? _connection;

    public T? Opened => _connection is { IsCompletedSuccessfully: true } opened ? opened.Result : null;

    public Task<T> OpenAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_connection is null or { IsFaulted: true })
            {
                // The client needs pool threads to connect, so the call that waits for it must not occupy one.
                _connection = _logins.RunAsync(() => Task.Factory.StartNew(
                    Connect, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
            }

            return _connection.WaitAsync(cancellationToken);
        }
    }

    private T Connect()
    {
        try
        {
            return connect();
        }
        catch (Exception exception)
            when (exception is not StoreUnavailableException && RedisErrors.ForClientFactory(exception) is { } error)
        {
            throw error;
        }
    }
}
