using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Opens the connections of one store.</summary>
internal sealed class StoreConnections : IDisposable
{
    /// <summary>
    /// The maximum number of pooled connections that the store uses concurrently, for any number of elections.
    /// </summary>
    public const int PoolSize = 2;

    /// <summary>Leaves room for abandoned calls, which keep their connections for a while.</summary>
    private const int MaxPooledConnections = PoolSize * 4;

    private const int PooledTimeoutSeconds = 30;
    private const string Pool = "pool";

    private readonly DataSourceChoice _login;
    private readonly DataSourceCopies _copies;
    private readonly PrimaryLocator _locator;
    private readonly TimeProvider _clock;
    private volatile NpgsqlConnectionStringBuilder? _poolSettings;
    private long _endSessionAt;

    /// <exception cref="StoreUnavailableException">This Npgsql version would drop a root certificate.</exception>
    public StoreConnections(DataSourceChoice login, PostgresErrors errors, TimeProvider clock)
    {
        _login = login;
        _copies = new DataSourceCopies(() => login.Current);
        if (_copies.Refusal is { } refusal)
            throw errors.Unsuitable(refusal);

        _locator = new PrimaryLocator(_copies, errors, clock);
        _clock = clock;
    }

    public NpgsqlDataSource Source => _copies.Source;

    /// <summary>The schema of the tables; null for the user's search path.</summary>
    public string? Schema { get; set; }

    public bool BehindSessionPooler { get; set; }

    public bool HasInitializer => _copies.HasInitializer;

    public bool HasSeveralHosts => _locator.HasSeveralHosts;

    /// <summary>
    /// Opens a session outside the application's pool. A pooled session could be lent out while it holds a lease, and
    /// the application's keep-alive statements would keep the session of a stalled leader alive.
    /// </summary>
    /// <param name="leaseDuration">
    /// How long the connection may be idle before the operating system sends a TCP keepalive probe.
    /// </param>
    /// <param name="timeout">The default command timeout, which may be infinite.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<DedicatedSession> OpenSessionAsync(
        TimeSpan leaseDuration, TimeSpan timeout, CancellationToken cancellationToken)
    {
        await _login.ChooseAsync(_locator.Logins, cancellationToken);
        var (connection, primary) =
            await _locator.ConnectAsync(Configure, DedicatedSession.ProbeDelayFor(leaseDuration), cancellationToken);
        return new DedicatedSession(connection, primary, leaseDuration, _clock);

        void Configure(NpgsqlConnectionStringBuilder settings)
        {
            settings.KeepAlive = 0;
            if (!IsUnixSocket(settings.Host))
            {
                // An earlier TCP keepalive probe could end a session whose leader is still within its trust window.
                settings.TcpKeepAlive = true;
                settings.TcpKeepAliveTime = Sql.Seconds(leaseDuration);
                settings.TcpKeepAliveInterval = Sql.Seconds(leaseDuration / 3);
            }

            settings.CommandTimeout = timeout == Timeout.InfiniteTimeSpan ? 0 : Sql.Seconds(timeout);
            // A canceled statement ends its session without waiting for a server that may hang.
            settings.CancellationTimeout = -1;
            settings.MaxAutoPrepare = 0;
            settings.IncludeFailedBatchedCommand = true;
        }
    }

    /// <summary>
    /// Runs statements on a connection of the store's own pool, which follows the primary. The application's pool may
    /// connect to a standby, be exhausted, or hold any number of dead connections.
    /// </summary>
    public async Task<T> UsePooledAsync<T>(
        Func<NpgsqlConnection, Task<T>> statements, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.StartRequest();
        await _login.ChooseAsync(_locator.Logins, cancellationToken);
        if (HasSeveralHosts && _locator.Current is null)
        {
            var located = await _locator.ConnectAsync(null, PrimaryLocator.DefaultProbeDelay, cancellationToken);
            await located.Connection.DisposeAsync();
        }

        var primary = _locator.Current;
        var settings = GetPoolSettings(_locator.CurrentHost);
        var call = RunAsync();
        if (primary is null)
            return await call;

        try
        {
            await primary.WaitAsync(call, TimeSpan.Zero, PrimaryLocator.DefaultProbeDelay);
            return await call;
        }
        catch (NpgsqlException exception) when (HasSeveralHosts && PostgresErrors.SuggestsFailover(exception))
        {
            _ = _locator.ProbeAsync(PrimaryLocator.DefaultProbeDelay);
            throw;
        }

        async Task<T> RunAsync()
        {
            await using var connection = await _locator.Logins.RunAsync(
                () => _copies.OpenAsync(settings, LocateTablesAsync, cancellationToken), Pool);
            try
            {
                var result = await statements(connection);
                _locator.Logins.Clear(Pool);
                return result;
            }
            catch (PostgresException refused) when (refused.SqlState == PostgresErrorCodes.ReadOnlySqlTransaction)
            {
                await EndDemotedSessionAsync(connection, cancellationToken);
                throw;
            }
        }
    }

    /// <summary>Closes the idle pooled connections, and the others when they are returned.</summary>
    public void ClearPool() => _copies.ClearPools();

    public void Dispose() => _locator.Dispose();

    /// <summary>Npgsql sets the TCP options on any socket, and a Unix socket refuses them.</summary>
    private static bool IsUnixSocket(string? host) => Path.IsPathRooted(host) || host is ['@', ..];

    private Task LocateTablesAsync(NpgsqlConnection connection) =>
        TableLocation.ReviseInitializerAsync(connection, Schema, CancellationToken.None);

    /// <summary>The settings are reused, so that not every statement parses the connection string.</summary>
    private NpgsqlConnectionStringBuilder GetPoolSettings(string host)
    {
        if (_poolSettings is { } known && known.Host == host)
            return known;

        return _poolSettings = CreatePoolSettings(host);
    }

    private NpgsqlConnectionStringBuilder CreatePoolSettings(string host)
    {
        var settings = _locator.SettingsFor(host);
        settings.Pooling = true;
        // The statements leave no state in their session, and a reset would undo the initializer.
        settings.NoResetOnClose = true;
        settings.MinPoolSize = 0;
        settings.MaxPoolSize = MaxPooledConnections;
        // The application may allow its own statements any time, for which a dead connection would hold up the ledger.
        if (settings.CommandTimeout is 0 or > PooledTimeoutSeconds)
            settings.CommandTimeout = PooledTimeoutSeconds;
        return settings;
    }

    /// <summary>
    /// After a switchover, the pool would keep lending its sessions on the demoted primary. Npgsql clears it when the
    /// server ends one of them, which this causes at most once a second.
    /// </summary>
    private async Task EndDemotedSessionAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        if (_clock.GetTimestamp() < Interlocked.Read(ref _endSessionAt))
            return;
        Interlocked.Exchange(ref _endSessionAt, _clock.After(TimeSpan.FromSeconds(1)));
        try
        {
            await using var end = new NpgsqlCommand("SELECT pg_terminate_backend(pg_backend_pid())", connection);
            await end.ExecuteNonQueryAsync(cancellationToken);
        }
        catch (NpgsqlException)
        {
            // The server reports the end of the session as an error.
        }
    }
}
