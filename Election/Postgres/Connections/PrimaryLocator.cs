using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Connects to the primary among the configured hosts, and detects when another server has replaced it.
/// </summary>
internal sealed class PrimaryLocator : IDisposable
{
    /// <summary>
    /// How long a host may be unresponsive before the others are tried, unless the lease duration is short.
    /// </summary>
    public static readonly TimeSpan DefaultProbeDelay = TimeSpan.FromSeconds(2);

    // A switchover may make the old primary read-only. A user who is read-only everywhere can still observe.
    private const string Identify = """
        SELECT pg_is_in_recovery(), extract(epoch FROM pg_postmaster_start_time())::text,
            CASE WHEN current_setting('default_transaction_read_only') = 'on' THEN (
                SELECT source IN ('configuration file', 'command line', 'database')
                FROM pg_settings WHERE name = 'default_transaction_read_only') ELSE false END
        """;

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly DataSourceCopies _copies;
    private readonly PostgresErrors _errors;
    private readonly TimeProvider _clock;
    private readonly string[] _hosts;
    private readonly Dictionary<string, LoginThrottle> _logins;
    private volatile Primary? _current;
    private Task<bool>? _probe;

    public PrimaryLocator(DataSourceCopies copies, PostgresErrors errors, TimeProvider clock)
    {
        (_copies, _errors, _clock) = (copies, errors, clock);
        _hosts = [.. (copies.CreateSettings().Host ?? "").Split(',', StringSplitOptions.TrimEntries).Distinct()];
        // Npgsql repeats a failed login without optional encryption.
        _logins = _hosts.ToDictionary(
            host => host, _ => new LoginThrottle(PostgresLogin.IsRefused, clock, loginsPerAttempt: 2));
    }

    public bool HasSeveralHosts => _hosts.Length > 1;

    /// <summary>The server that the most recent connection reached.</summary>
    public Primary? Current => _current;

    /// <summary>The host of the primary, or the first host while none is known.</summary>
    public string CurrentHost => _current?.Host ?? _hosts[0];

    /// <summary>The throttle of the primary, or of the first host while none is known.</summary>
    public LoginThrottle Logins => _logins[CurrentHost];

    /// <summary>Returns the application's connection settings, restricted to one host.</summary>
    public NpgsqlConnectionStringBuilder SettingsFor(string host)
    {
        var settings = _copies.CreateSettings();
        (settings.Host, settings.TargetSessionAttributes, settings.Enlist) = (host, null, false);
        return settings;
    }

    /// <summary>Opens a connection outside any pool.</summary>
    /// <param name="configure">Changes the application's settings for this connection.</param>
    /// <param name="probeDelay">How long the last known primary may take before the next host is tried too.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<(NpgsqlConnection Connection, Primary Primary)> ConnectAsync(
        Action<NpgsqlConnectionStringBuilder>? configure, TimeSpan probeDelay, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.StartRequest();
        var known = _current;
        // The first connection of a process is always slow, so it gets the default delay before the next host is tried.
        var reached = await RaceAsync(
            [.. _hosts.OrderBy(host => host != known?.Host)],
            known,
            configure,
            known is null ? DefaultProbeDelay : probeDelay,
            cancellationToken);
        if (known is null && HasSeveralHosts)
            reached = await PreferPromotedAsync(reached, configure, cancellationToken);
        lock (_gate)
        {
            if (_current?.ServerStart != reached.ServerStart)
            {
                _current?.MarkReplaced();
                _current = new Primary(reached.ServerStart, this, _clock)
                {
                    Host = reached.Host,
                    PredecessorStart = _current?.ServerStart,
                };
            }

            (_current.Host, _current.IsUnreachable) = (reached.Host, false);
            return (reached.Connection, _current);
        }
    }

    /// <summary>Checks which server is the primary now. Concurrent callers share one check.</summary>
    /// <returns>Whether a primary was reached. The task never fails.</returns>
    public Task<bool> ProbeAsync(TimeSpan probeDelay)
    {
        lock (_gate)
        {
            if (_probe is not { IsCompleted: false })
                _ = DetachedTask.Start(() => _probe = Task.Run(() => TryConnectAsync(probeDelay)));
            return _probe!;
        }
    }

    public void Dispose()
    {
        _ = _closing.CancelAsync();
        _copies.Dispose();
    }

    private Task<HostConnection> RaceAsync(
        string[] hosts,
        Primary? known,
        Action<NpgsqlConnectionStringBuilder>? configure,
        TimeSpan delay,
        CancellationToken cancellationToken) =>
        HostRace.RunAsync(
            hosts,
            (host, abandoned) => ConnectToAsync(host, known, configure, abandoned),
            delay,
            _clock,
            failures => HasSeveralHosts ? _errors.NoPrimary(failures) : failures.Values.Single(),
            cancellationToken);

    /// <summary>
    /// Checks the remaining hosts for a primary on a newer timeline, which is where the other nodes are. An old primary
    /// may have restarted without being demoted, and a new process has not seen the failover.
    /// </summary>
    private async Task<HostConnection> PreferPromotedAsync(
        HostConnection first, Action<NpgsqlConnectionStringBuilder>? configure, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(DefaultProbeDelay, _clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        var later = _hosts.SkipWhile(host => host != first.Host).Skip(1);
        HostConnection[] primaries = [first, .. (await Task.WhenAll(later.Select(TryAsync))).OfType<HostConnection>()];
        var newest = primaries.MaxBy(primary => primary.Timeline, StringComparer.Ordinal)!;
        foreach (var other in primaries.Where(primary => primary != newest))
            await other.Connection.DisposeAsync();
        return newest;

        async Task<HostConnection?> TryAsync(string host)
        {
            try
            {
                return await RaceAsync([host], null, configure, DefaultProbeDelay, either.Token);
            }
            catch (Exception exception) when (exception is StoreUnavailableException or OperationCanceledException)
            {
                return null;
            }
        }
    }

    private async Task<bool> TryConnectAsync(TimeSpan probeDelay)
    {
        try
        {
            await (await ConnectAsync(null, probeDelay, _closing.Token)).Connection.DisposeAsync();
            return true;
        }
        catch (Exception)
        {
            // The statement that prompted the probe reports the outage.
            return false;
        }
    }

    private async Task<HostConnection> ConnectToAsync(
        string host,
        Primary? known,
        Action<NpgsqlConnectionStringBuilder>? configure,
        CancellationToken cancellationToken)
    {
        var settings = SettingsFor(host);
        settings.Pooling = false;
        configure?.Invoke(settings);
        NpgsqlConnection? connection = null;
        try
        {
            connection = await _logins[host].RunAsync(() => _copies.OpenAsync(settings, cancellationToken));
            var (isStandby, start, isReadOnly) = (await connection.QueryAsync(
                [new(Identify)],
                row => (row.GetBoolean(0), row.GetString(1), row.GetBoolean(2)),
                cancellationToken))[0];
            if (isStandby)
                throw new UnsuitableServerException(
                    "it is a standby, whose locks the primary does not see; connect to the primary");
            if (isReadOnly && HasSeveralHosts)
                throw new UnsuitableServerException("it is read-only (default_transaction_read_only)");
            // An old primary that resumes must not win merely because its successor is slow for a moment.
            if (known is { IsUnreachable: false } && host != known.Host && start == known.PredecessorStart)
                throw new UnsuitableServerException($"it was replaced as the primary by {known.Host}");
            return new HostConnection(
                host,
                connection,
                start,
                HasSeveralHosts ? await ServerCheck.TimelineOfAsync(connection, cancellationToken) : "");
        }
        catch (Exception exception)
        {
            if (host == known?.Host && exception is not (OperationCanceledException or PostgresException))
                known.IsUnreachable = true;
            if (connection is not null)
                await connection.DisposeAsync();
            throw;
        }
    }
}
