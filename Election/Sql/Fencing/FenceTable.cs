using System.Data.Common;
using System.Globalization;
using System.Net.Sockets;
using AspireElection.Stores;
using AspireElection.Stores.Sql;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Fencing;

/// <summary>The table that records, for each election, the highest term that has written to a database.</summary>
internal sealed class FenceTable
{
    private readonly DbConnection _connection;
    private readonly Dialect _dialect;
    private readonly TableName _table;
    private readonly TimeSpan _idleTimeout;
    private readonly string _target;
    private bool _mustResetIdleTime;

    /// <exception cref="ArgumentException">An option is invalid, or the kind of database is not recognized.</exception>
    public FenceTable(DbConnection connection, SqlFenceOptions? options)
    {
        options ??= new();
        if (options.Validate().FirstOrDefault() is { } problem)
            throw new ArgumentException(problem, nameof(options));
        _connection = connection;
        _dialect = Dialect.Of(connection, options.Dialect, nameof(SqlFenceOptions));
        _table = _dialect.Name(options.Schema, options.Table);
        _idleTimeout = options.IdleTimeout;
        _target = options.Target;
        var hasLimit = _idleTimeout != Timeout.InfiniteTimeSpan;
        LimitIdleTime = options.Settings ?? (hasLimit ? _dialect.LimitIdleTime(_idleTimeout) : null);
    }

    public DbConnection Connection => _connection;

    public Dialect Dialect => _dialect;

    public TableName Name => _table;

    /// <inheritdoc cref="Dialect.RefusesAfterAmbientEnd"/>
    public bool CanFenceAmbientTransaction => _dialect.RefusesAfterAmbientEnd(_connection);

    /// <summary>How long a frozen term can hold the fence, if a successor can only wait for it. Else zero.</summary>
    public TimeSpan LockWait =>
        _dialect.OutwaitsIdleTime && _idleTimeout != Timeout.InfiniteTimeSpan ? _idleTimeout : TimeSpan.Zero;

    /// <summary>The statement that sets the idle timeout, or null if there is none.</summary>
    public string? LimitIdleTime { get; }

    /// <summary>Returns the values that <see cref="Dialect.AdvanceFence"/> takes.</summary>
    public static object[] ValuesOf(Term term) =>
        [term.Election, term.Token, term.Candidate.NodeId, term.Candidate.Incarnation];

    /// <summary>Whether an exception is one of those with which drivers report a closed connection.</summary>
    public static bool IsBrokenConnection(Exception exception) =>
        exception is DbException or InvalidOperationException or IOException or SocketException;

    /// <summary>Refuses a transaction whose session cannot be guarded, because its end would go unnoticed.</summary>
    public static InvalidOperationException CreateUnguardedException(string transaction, string remedy) => new(
        $"{transaction} cannot be fenced on this connection, because after a deadlock, MySQL, MariaDB and SQL Server " +
        $"would commit its later statements without a fence. {remedy}.");

    /// <summary>Fences a transaction that the application has begun and will end.</summary>
    /// <param name="transaction">The transaction, or null if the connection is enlisted in an ambient one.</param>
    /// <param name="term">The writer's term.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public async Task FenceAsync(DbTransaction? transaction, Term term, CancellationToken cancellationToken)
    {
        if (!_dialect.CommitsOnCreate && !await ExistsAsync(transaction, cancellationToken))
        {
            await DisplaceOlderAsync(transaction, term, isTableMissing: true, cancellationToken);
            await CreateAsync(_connection, transaction, cancellationToken);
        }

        await LimitIdleTimeAsync(transaction, willReset: false, cancellationToken);
        try
        {
            await AdvanceAsync(transaction, term, cancellationToken);
        }
        catch (DbException exception)
            when (_dialect.CommitsOnCreate && _dialect.Classify(exception) == SqlFailure.MissingTable)
        {
            // Looking the table up first would start a snapshot on MySQL, in which a newer table cannot be used.
            await CreateSeparatelyAsync(cancellationToken);
            await AdvanceAsync(transaction, term, cancellationToken);
        }
    }

    public TransactionGuard CreateGuard(DbTransaction transaction, Term term) =>
        new(_connection, transaction, _dialect, _table, term.Election);

    /// <summary>Returns a watch for an error that the idle timeout causes from now on.</summary>
    public IdleTimeoutWatch WatchIdleTimeout() =>
        new(_connection, LimitIdleTime is null ? Timeout.InfiniteTimeSpan : _idleTimeout, BootClock.Instance);

    /// <summary>Waits for an older term that is creating the table in its transaction, and may be frozen.</summary>
    public async Task DisplaceCreatorAsync(Term term, CancellationToken cancellationToken)
    {
        if (_dialect.Kind != SqlDialect.PostgreSql || await ExistsAsync(null, cancellationToken))
            return;

        await using var transaction = await _connection.BeginTransactionAsync(cancellationToken);
        await DisplaceOlderAsync(transaction, term, isTableMissing: true, cancellationToken);
    }

    /// <summary>Creates the table before a transaction begins.</summary>
    public async Task EnsureCreatedAsync(CancellationToken cancellationToken)
    {
        if (!await ExistsAsync(null, cancellationToken))
            await CreateAsync(_connection, null, cancellationToken);
    }

    /// <summary>Creates the election's row before a transaction begins, if that would lock other rows too.</summary>
    public async Task EnsureRowAsync(Term term, CancellationToken cancellationToken)
    {
        try
        {
            if (_dialect.InsertFenceWithoutLock(_table) is { } insert)
                await ExecuteAsync(null, insert, [term.Election], cancellationToken);
        }
        catch (DbException exception) when (_dialect.Classify(exception) == SqlFailure.Conflict)
        {
            // Another session has created it.
        }
        catch (DbException exception) when (_dialect.Classify(exception) == SqlFailure.PermissionDenied)
        {
            throw CreateMissingException(exception);
        }
    }

    /// <summary>A limit that outlasts the transaction is set only if the caller will reset it.</summary>
    public async Task LimitIdleTimeAsync(
        DbTransaction? transaction, bool willReset, CancellationToken cancellationToken)
    {
        var outlastsTransaction = _dialect.ResetIdleTime is not null;
        if (LimitIdleTime is not { } limit || (outlastsTransaction && !willReset))
            return;

        _mustResetIdleTime = outlastsTransaction;
        await ExecuteAsync(transaction, limit, [], cancellationToken);
    }

    /// <summary>Undoes <see cref="LimitIdleTimeAsync"/> after the transaction has ended.</summary>
    public async Task ResetIdleTimeAsync()
    {
        try
        {
            if (Interlocked.Exchange(ref _mustResetIdleTime, false))
                await ExecuteAsync(null, _dialect.ResetIdleTime!, [], CancellationToken.None);
        }
        catch (Exception exception) when (IsBrokenConnection(exception))
        {
            // The connection is broken, so the setting has ended with its session.
        }
    }

    /// <summary>Locks the election's row until the transaction ends, and records the term in it.</summary>
    /// <returns>Whether the transaction has announced its term to <see cref="PostgresFenceHolders"/>.</returns>
    /// <exception cref="StaleTermException">A newer term has written.</exception>
    public async Task<bool> AdvanceAsync(DbTransaction? transaction, Term term, CancellationToken cancellationToken)
    {
        var isAnnounced = await DisplaceOlderAsync(transaction, term, isTableMissing: false, cancellationToken);
        try
        {
            await using var insert = CreateLockingCommand(transaction, _dialect.InsertFence(_table), [term.Election]);
            await insert.ExecuteNonQueryAsync(cancellationToken);
            await using var advance = CreateLockingCommand(transaction, _dialect.AdvanceFence(_table), ValuesOf(term));
            if (await _dialect.TryWriteAsync(advance, cancellationToken))
                return isAnnounced;
        }
        catch (DbException exception) when (_dialect.Classify(exception) == SqlFailure.PermissionDenied)
        {
            throw CreateMissingException(exception);
        }

        ElectionTelemetry.StaleWriteRefused(term, _target);
        throw new StaleTermException(term);
    }

    private DbCommand CreateLockingCommand(DbTransaction? transaction, string sql, object[] values)
    {
        var command = _dialect.CreateStatement(_connection, sql, values);
        command.Transaction = transaction;
        if (command.CommandTimeout > 0)
            command.CommandTimeout += (int)LockWait.TotalSeconds;

        return command;
    }

    private async Task<bool> DisplaceOlderAsync(
        DbTransaction? transaction, Term term, bool isTableMissing, CancellationToken cancellationToken)
    {
        if (_dialect.Kind != SqlDialect.PostgreSql)
            return false;

        var holders = new PostgresFenceHolders(_connection, _table.Qualified, term, BootClock.Instance)
        {
            Transaction = transaction,
            IsTableMissing = isTableMissing,
        };
        return await holders.DisplaceOlderAsync(_idleTimeout, cancellationToken);
    }

    private async Task<bool> ExistsAsync(DbTransaction? transaction, CancellationToken cancellationToken)
    {
        await using var command = _dialect.CreateCommand(_connection, _dialect.CountTables(_table), []);
        command.Transaction = transaction;
        return Convert.ToInt64(await command.ExecuteScalarAsync(cancellationToken), CultureInfo.InvariantCulture) > 0;
    }

    /// <summary>Creates the table on a second connection, because doing so would commit the transaction.</summary>
    private async Task CreateSeparatelyAsync(CancellationToken cancellationToken)
    {
        await using var separate =
            (_connection as ICloneable)?.Clone() as DbConnection ?? throw CreateMissingException(null);
        await IsolatedTask.Start(async () =>
        {
            await separate.OpenAsync(cancellationToken);
            await CreateAsync(separate, null, cancellationToken);
            return true;
        });
    }

    private async Task CreateAsync(
        DbConnection connection, DbTransaction? transaction, CancellationToken cancellationToken)
    {
        await using var create = _dialect.CreateCommand(connection, _dialect.CreateFenceTable(_table), []);
        create.Transaction = transaction;
        try
        {
            await _dialect.CreateTableAsync(create, cancellationToken);
        }
        catch (DbException exception) when (_dialect.Classify(exception) == SqlFailure.PermissionDenied)
        {
            throw CreateMissingException(exception);
        }
    }

    private InvalidOperationException CreateMissingException(DbException? cause) => new(
        $"The fence table {_table} is not accessible, or is missing and could not be created" +
        (cause is null ? string.Empty : $" ({UntrustedText.Line(cause.Message)})") +
        $". Grant the user SELECT, INSERT and UPDATE on it, after an administrator has run: " +
        _dialect.CreateFenceTable(_table),
        cause);

    private async Task ExecuteAsync(
        DbTransaction? transaction, string sql, object[] values, CancellationToken cancellationToken)
    {
        await using var command = _dialect.CreateCommand(_connection, sql, values);
        command.Transaction = transaction;
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
}
