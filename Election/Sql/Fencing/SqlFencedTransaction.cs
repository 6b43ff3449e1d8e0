using System.Data;
using System.Data.Common;
using AspireElection.Timing;

namespace AspireElection.Fencing;

/// <summary>
/// A transaction that is guarded by a fencing token. The database rejects older terms, even if a paused or partitioned
/// process still acts as the leader.
/// </summary>
/// <remarks>
/// Works on SQL Server, MySQL, MariaDB, SQLite and PostgreSQL, whichever store the election uses. The election's row in
/// the fence table stays locked until the transaction ends, so the transactions of one election run one at a time.
/// If the server ends the transaction, as after a deadlock, later statements have no effect and the commit throws.
/// </remarks>
public sealed class SqlFencedTransaction : IAsyncDisposable
{
    private readonly FenceTable _fence;
    private readonly bool _closesConnection;
    private readonly OnceCommit? _once;
    private DbTransaction? _transaction;
    private TransactionGuard? _guard;
    private IdleTimeoutWatch? _idleTimeout;
    private bool _disposesConnection;
    private bool _hasEnded;

    private SqlFencedTransaction(DbConnection connection, SqlFenceOptions options, OnceCommit? once)
    {
        Connection = connection;
        _once = once;
        _fence = new FenceTable(connection, options);
        _closesConnection = connection.State == ConnectionState.Closed;
    }

    /// <summary>Gets the open connection.</summary>
    public DbConnection Connection { get; }

    /// <summary>Gets the transaction, to pass to commands. Commit it with <see cref="CommitAsync"/>.</summary>
    /// <remarks>
    /// An EF Core context can join it with <c>UseTransaction</c> if the application references
    /// AspireElection.EntityFrameworkCore.
    /// </remarks>
    public DbTransaction Transaction => _transaction!;

    /// <summary>Opens a connection, begins a transaction and locks the election's fence row for the term.</summary>
    /// <param name="dataSource">The database to write to.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="StaleTermException">
    /// A newer term, or another holder of the same fencing token, has already written.
    /// </exception>
    /// <exception cref="ArgumentException">
    /// An argument is null or invalid, or the kind of database is not recognized.
    /// </exception>
    /// <exception cref="InvalidOperationException">The fence table is missing and could not be created.</exception>
    /// <exception cref="DbException">The database returned an error.</exception>
    public static Task<SqlFencedTransaction> BeginAsync(
        DbDataSource dataSource, Term term, CancellationToken cancellationToken = default) =>
        BeginAsync(dataSource, term, new SqlFenceOptions(), cancellationToken);

    /// <summary>Opens a connection, begins a transaction and locks the election's fence row for the term.</summary>
    /// <param name="dataSource">The database to write to.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="options">The fence table and the idle timeout.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <inheritdoc cref="BeginAsync(DbDataSource, Term, CancellationToken)" path="/exception"/>
    public static async Task<SqlFencedTransaction> BeginAsync(
        DbDataSource dataSource, Term term, SqlFenceOptions options, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(dataSource);
        var connection = dataSource.CreateConnection();
        try
        {
            var fenced = await BeginAsync(connection, term, options, cancellationToken);
            fenced._disposesConnection = true;
            return fenced;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>Begins a transaction on a connection and locks the election's fence row for the term.</summary>
    /// <param name="connection">
    /// The connection. If it is closed, it is opened, and closed again when the transaction is disposed.
    /// </param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <inheritdoc cref="BeginAsync(DbDataSource, Term, CancellationToken)" path="/exception"/>
    public static Task<SqlFencedTransaction> BeginAsync(
        DbConnection connection, Term term, CancellationToken cancellationToken = default) =>
        BeginAsync(connection, term, new SqlFenceOptions(), cancellationToken);

    /// <summary>Begins a transaction on a connection and locks the election's fence row for the term.</summary>
    /// <param name="connection">
    /// The connection. If it is closed, it is opened, and closed again when the transaction is disposed.
    /// </param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="options">The fence table and the idle timeout.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <inheritdoc cref="BeginAsync(DbDataSource, Term, CancellationToken)" path="/exception"/>
    public static async Task<SqlFencedTransaction> BeginAsync(
        DbConnection connection, Term term, SqlFenceOptions options, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(connection);
        ArgumentNullException.ThrowIfNull(term);
        ArgumentNullException.ThrowIfNull(options);
        return await BeginAsync(connection, term, options, once: null, cancellationToken);
    }

    /// <summary>Creates a command that runs inside the transaction.</summary>
    /// <param name="commandText">The SQL text.</param>
    /// <exception cref="InvalidOperationException">The transaction has ended.</exception>
    public DbCommand CreateCommand(string commandText)
    {
        // SqlClient would run the command without a transaction.
        if (_hasEnded || Transaction.Connection is null)
            throw TransactionGuard.CreateEndedException();
        var command = Connection.CreateCommand();
        (command.Transaction, command.CommandText) = (Transaction, commandText);
        return command;
    }

    /// <summary>Commits the transaction. Its changes are not visible to other connections until then.</summary>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="DbException">The commit failed, or the server has ended the idle transaction.</exception>
    /// <exception cref="InvalidOperationException">
    /// The server has ended the transaction, for example after a deadlock, or it belongs to <c>CommitOnceAsync</c>.
    /// </exception>
    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        if (_once is not null)
        {
            throw new InvalidOperationException(
                $"{nameof(SqlFence.CommitOnceAsync)} commits this transaction when its function returns. Remove the " +
                $"call of {nameof(CommitAsync)}.");
        }

        try
        {
            await CommitAsOwnerAsync(cancellationToken);
        }
        catch (Exception failure) when (Explain(failure) is { } explained)
        {
            throw explained;
        }
    }

    /// <summary>Rolls back the transaction if it was not committed, and closes a connection that it opened.</summary>
    public async ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        try
        {
            await EndAsync();
        }
        finally
        {
            if (_disposesConnection)
                await Connection.DisposeAsync();
            else if (_closesConnection)
                await Connection.CloseAsync();
        }
    }

    internal static async Task<SqlFencedTransaction> BeginAsync(
        DbConnection connection,
        Term term,
        SqlFenceOptions options,
        OnceCommit? once,
        CancellationToken cancellationToken)
    {
        var fenced = new SqlFencedTransaction(connection, options, once);
        try
        {
            await fenced.StartAsync(term, cancellationToken);
            return fenced;
        }
        catch
        {
            await fenced.DisposeAsync();
            throw;
        }
    }

    internal async Task CommitAsOwnerAsync(CancellationToken cancellationToken)
    {
        if (_hasEnded)
            throw TransactionGuard.CreateEndedException();
        await _guard!.ThrowIfEndedAsync(cancellationToken);
        await Transaction.CommitAsync(cancellationToken);
        await EndAsync();
    }

    /// <inheritdoc cref="IdleTimeoutWatch.Explain"/>
    internal DbException? Explain(Exception failure) => _idleTimeout!.Explain(failure);

    private async Task StartAsync(Term term, CancellationToken cancellationToken)
    {
        if (_closesConnection)
            await Connection.OpenAsync(cancellationToken);

        _transaction = await new FenceSequence(_fence, term, _once).BeginAsync(cancellationToken);
        _idleTimeout = _fence.WatchIdleTimeout();
        _guard = _fence.CreateGuard(_transaction, term);
        await _guard.HoldAsync(cancellationToken);
    }

    private async Task EndAsync()
    {
        if (_hasEnded)
            return;

        _hasEnded = true;
        if (_transaction is not null)
            await FenceSequence.RollBackAsync(_transaction);

        await (_guard?.ReleaseAsync() ?? Task.CompletedTask);
        await _fence.ResetIdleTimeAsync();
    }
}
