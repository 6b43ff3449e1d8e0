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
    }

    public Dialect Dialect => _dialect;

    public TableName Name => _table;

    /// <inheritdoc cref="Dialect.RefusesAfterAmbientEnd"/>
    public bool CanFenceAmbientTransaction => _dialect.RefusesAfterAmbientEnd(_connection);

    /// <summary>The statement that sets the idle timeout, or null if there is none.</summary>
    public string? LimitIdleTime =>
        _idleTimeout == Timeout.InfiniteTimeSpan ? null : _dialect.LimitIdleTime(_idleTimeout);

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

        // A limit that outlasts the transaction is not set, because nothing would reset it.
        if (_dialect.ResetIdleTime is null)
            await LimitIdleTimeAsync(transaction, cancellationToken);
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
        catch (DbException exception) when (_dialect.Classify(exception) == SqlFailure.PermissionDenied)
        {
            throw CreateMissingException(exception);
        }
    }

    public TransactionGuard CreateGuard(DbTransaction transaction, Term term) =>
        new(_connection, transaction, _dialect, _table, term.Election);

    /// <summary>Creates the table before a transaction begins.</summary>
    public async Task EnsureCreatedAsync(CancellationToken cancellationToken)
    {
        if (!await ExistsAsync(null, cancellationToken))
            await CreateAsync(_connection, null, cancellationToken);
    }

    public async Task LimitIdleTimeAsync(DbTransaction? transaction, CancellationToken cancellationToken)
    {
        if (LimitIdleTime is { } limit)
            await ExecuteAsync(transaction, limit, [], cancellationToken);
    }

    /// <summary>Undoes <see cref="LimitIdleTimeAsync"/> after the transaction has ended.</summary>
    public async Task ResetIdleTimeAsync()
    {
        try
        {
            if (LimitIdleTime is not null && _dialect.ResetIdleTime is { } reset)
                await ExecuteAsync(null, reset, [], CancellationToken.None);
        }
        catch (Exception exception) when (IsBrokenConnection(exception))
        {
            // The connection is broken, so the setting has ended with its session.
        }
    }

    /// <summary>Locks the election's row until the transaction ends, and records the term in it.</summary>
    /// <exception cref="StaleTermException">A newer term has written.</exception>
    public async Task AdvanceAsync(DbTransaction? transaction, Term term, CancellationToken cancellationToken)
    {
        await DisplaceOlderAsync(transaction, term, isTableMissing: false, cancellationToken);
        await ExecuteAsync(transaction, _dialect.InsertFence(_table), [term.Election], cancellationToken);
        object[] values = [term.Election, term.Token, term.Candidate.NodeId, term.Candidate.Incarnation];
        await using var advance = _dialect.CreateCommand(_connection, _dialect.AdvanceFence(_table), values);
        advance.Transaction = transaction;
        if (await _dialect.TryWriteAsync(advance, cancellationToken))
            return;
        ElectionTelemetry.StaleWriteRefused(term, SqlStore.Kind);
        throw new StaleTermException(term);
    }

    private Task DisplaceOlderAsync(
        DbTransaction? transaction, Term term, bool isTableMissing, CancellationToken cancellationToken)
    {
        if (_dialect.Kind != SqlDialect.PostgreSql)
            return Task.CompletedTask;

        var holders = new PostgresFenceHolders(_connection, _table.Qualified, term, BootClock.Instance)
        {
            IsInTransaction = true,
            Transaction = transaction,
            IsTableMissing = isTableMissing,
        };
        return holders.DisplaceOlderAsync(_idleTimeout, cancellationToken);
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
