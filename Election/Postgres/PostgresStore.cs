using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Elections in a PostgreSQL database, version 14 or newer. A seat is a row and a lock of a session: candidates wait inside the server, which
/// wakes them the moment that a leader resigns, dies, or falls silent for a lease.
/// </summary>
/// <remarks>
/// Connections of a process, whatever the number of its elections: one that holds seats, at most eight that each wait for the end of another process's
/// session, one for all observers, and up to four of the pool for members and ledger. One heartbeat renews all seats; those of a killed process are
/// taken over together. A default server has room for some 12,000 advisory locks, two for each election; 5,000 elections are the limit.
/// The tables (<c>election_terms</c>, <c>election_marker</c>, <c>election_waiters</c>, <c>node_records</c>, <c>election_ledger</c>,
/// <c>election_ledger_fence</c>, <c>election_log</c>) are created in <see cref="Schema"/>; elections in two schemas know nothing of each other.
/// </remarks>
public sealed class PostgresStore : IElectionStore, IDatabaseStore, IStoreCapabilities
{
    private const int MostLockSessions = 64;

    private readonly NpgsqlDataSource? _own;
    private readonly TimeProvider _clock;
    private readonly StoreConnections _connections;
    private readonly PooledStatements _pool;
    private readonly PostgresSeats _seats;
    private readonly PostgresMembership _membership;
    private readonly PostgresLedger _ledger;
    private readonly PostgresObservation _observation;
    private readonly Observations _observers;

    /// <summary>Elections in the database of an existing data source, which is not disposed with the store.</summary>
    public PostgresStore(NpgsqlDataSource dataSource)
        : this(dataSource, BootClock.Instance)
    {
    }

    /// <summary>Elections in the database of an Npgsql connection string.</summary>
    /// <param name="connectionString">For example <c>Host=db;Database=app;Username=app;Password=…</c>.</param>
    /// <param name="clock">A clock that goes on while the host is suspended; trust is counted on it.</param>
    /// <exception cref="ArgumentException">The string is no Npgsql connection string.</exception>
    public PostgresStore(string connectionString, TimeProvider clock)
        : this(NpgsqlDataSource.Create(connectionString), clock) => _own = _connections.Source;

    /// <summary>
    /// Elects in the database of an existing data source, which is not disposed with the store. The store's dedicated
    /// sessions use its hosts, credentials, certificates and connection initializer, and always connect to the primary.
    /// </summary>
    /// <param name="dataSource">Where to find the server.</param>
    /// <param name="clock">A clock that goes on while the host is suspended; trust is counted on it.</param>
    public PostgresStore(NpgsqlDataSource dataSource, TimeProvider clock)
    {
        ArgumentNullException.ThrowIfNull(dataSource);
        var errors = new PostgresErrors(dataSource.ConnectionString);
        _clock = clock;
        _connections = new StoreConnections(dataSource, errors, clock);
        var schema = new PostgresSchema(_connections, errors);
        var pooler = new PoolerCheck(_connections, errors);
        var standing = new StandingMembers(clock);
        _pool = new PooledStatements(_connections, schema, errors, clock);
        _membership = new PostgresMembership(_pool, standing);
        _ledger = new PostgresLedger(_pool);
        _observation = new PostgresObservation(() => new ListeningSession(_connections, pooler, schema, clock), errors, clock, ElectionThreads.OfProcess);
        _observers = new Observations(Kind, _observation.WatchOf);
        _seats = new PostgresSeats(new SeatServer(_connections, pooler, schema, _pool, _observation, standing, errors, clock), errors, clock, ElectionThreads.OfProcess);
    }

    /// <inheritdoc cref="PostgresStoreOptions.BehindSessionPooler"/>
    public bool BehindSessionPooler { get => _connections.BehindSessionPooler; init => _connections.BehindSessionPooler = value; }

    /// <inheritdoc cref="PostgresStoreOptions.Schema"/>
    public string? Schema { get => _connections.Schema; init => _connections.Schema = value; }

    /// <summary>Has no effect: all elections of a store share its sessions. 0 to 64; default 0.</summary>
    /// <exception cref="ArgumentOutOfRangeException">Below 0 or above 64.</exception>
    public int LockSessions { get; init => field = CheckLockSessions(value); }

    /// <inheritdoc/>
    public string Kind => "postgres";

    StoreCapabilities IStoreCapabilities.Capabilities =>
        field ??= new() { Clock = _clock, LeaseEndsWithProcess = true, DisconnectFailover = DisconnectFailover.OptOut };

    /// <inheritdoc/>
    public ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(candidacy);
        return _seats.AcquireAsync(candidacy, cancellationToken);
    }

    /// <inheritdoc/>
    /// <remarks>
    /// Lost as soon as the term's session has ended. A caller that cancels leaves the heartbeat under way and the
    /// session unharmed; the next renewal is sent after the server has answered the one before.
    /// </remarks>
    public ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _seats.RenewAsync(term, leaseDuration, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _seats.ReleaseAsync(term);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        _observers.ObserveAsync(election, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _membership.HeartbeatAsync(self, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _membership.ListAsync(election, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _membership.LeaveAsync(election, id, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<int> RemoveStaleAsync(string election, TimeSpan nodeTimeout, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _membership.RemoveStaleAsync(election, nodeTimeout, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(string election, string prefix, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _ledger.ReadAsync(election, prefix, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _ledger.WriteAsync(term, key, value, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _ledger.AppendAsync(term, log, entry, keep, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<string>> ReadLogAsync(string election, string log, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _ledger.ReadLogAsync(election, log, cancellationToken);
    }

    /// <summary>Ends all waiting, and closes every session and with it every seat; an own data source as well.</summary>
    public async ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        await _seats.DisposeAsync();
        await _observation.DisposeAsync();
        _pool.Dispose();
        _connections.Dispose();
        if (_own is not null)
            await _own.DisposeAsync();
    }

    async Task<DatabaseCreation?> IDatabaseStore.CreateIfMissingAsync(StoreUnavailableException failure, CancellationToken cancellationToken) =>
        failure.InnerException is PostgresException { SqlState: PostgresErrorCodes.InvalidCatalogName } ? await MissingDatabase.CreateAsync(_connections.Source, cancellationToken) : null;

    internal static int CheckLockSessions(int lockSessions)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(lockSessions);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(lockSessions, MostLockSessions);
        return lockSessions;
    }
}
