using System.Data.Common;
using AspireElection.Timing;

namespace AspireElection.Fencing;

/// <summary>
/// Fences a transaction that the application manages, or commits a job's writes once, whichever store the election
/// uses.
/// </summary>
/// <remarks>
/// On MySQL, MariaDB and SQL Server, the transaction must come from <see cref="SqlFencedTransaction"/> or be fenced
/// through EF Core. After a deadlock, those servers would commit the later statements of any other without a fence.
/// </remarks>
public static partial class SqlFence
{
    /// <summary>PostgreSQL refuses the statements of such a transaction only until it is rolled back.</summary>
    private const string AlreadyAborted = "25P02";

    /// <summary>
    /// Checks that no newer term has written to this database, and keeps that true until the transaction ends by
    /// locking the election's row in the table <c>election_fence</c>. Call it before any other statement.
    /// If it throws, nothing of the transaction can be committed.
    /// </summary>
    /// <param name="transaction">A transaction on PostgreSQL or SQLite, or one that is already fenced.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="StaleTermException">
    /// A newer term, or another holder of the same fencing token, has already written.
    /// </exception>
    /// <exception cref="ArgumentException">
    /// An argument is null or invalid, or the kind of database is not recognized.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The transaction has ended or cannot be fenced on this server, or the fence table is missing and could not be
    /// created.
    /// </exception>
    /// <exception cref="DbException">The database returned an error.</exception>
    public static Task FenceAsync(
        this DbTransaction transaction, Term term, CancellationToken cancellationToken = default) =>
        transaction.FenceAsync(term, new SqlFenceOptions(), cancellationToken);

    /// <summary>
    /// Checks that no newer term has written to this database, and keeps that true until the transaction ends by
    /// locking the election's row in the fence table. Call it before the transaction's other statements.
    /// If it throws, nothing of the transaction can be committed.
    /// </summary>
    /// <param name="transaction">A transaction on PostgreSQL or SQLite, or one that is already fenced.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="options">The fence table and the idle timeout.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <inheritdoc cref="FenceAsync(DbTransaction, Term, CancellationToken)" path="/exception"/>
    public static async Task FenceAsync(
        this DbTransaction transaction,
        Term term,
        SqlFenceOptions options,
        CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(transaction);
        ArgumentNullException.ThrowIfNull(term);
        ArgumentNullException.ThrowIfNull(options);
        var connection = transaction.Connection ?? throw TransactionGuard.CreateEndedException();
        var held = TransactionGuard.Find(transaction);
        try
        {
            var table = new FenceTable(connection, options);
            var guard = held ?? CreateGuard(table, transaction, term);
            await guard.ProbeAsync(cancellationToken);
            await table.FenceAsync(transaction, term, cancellationToken);
        }
        catch (Exception exception) when (exception is not DbException { SqlState: AlreadyAborted })
        {
            await RollBackAsync(held, transaction.RollbackAsync);
            throw;
        }
    }

    /// <summary>
    /// Ensures that a caller that catches a fencing error cannot commit without the fence. A guarded transaction that
    /// the server has ended is left as it is, because the session would commit later statements after a rollback.
    /// </summary>
    internal static async Task RollBackAsync(TransactionGuard? guard, Func<CancellationToken, Task> rollBack)
    {
        try
        {
            if (guard is null || !await guard.HasEndedAsync())
                await rollBack(CancellationToken.None);
        }
        catch (Exception exception) when (FenceTable.IsBrokenConnection(exception))
        {
            // The server has already ended the transaction, and the original error says why.
        }
    }

    private static TransactionGuard CreateGuard(FenceTable table, DbTransaction transaction, Term term)
    {
        var guard = table.CreateGuard(transaction, term);
        if (guard.ChangesSession)
        {
            throw FenceTable.CreateUnguardedException(
                "A transaction that the application has begun",
                "Begin it with SqlFencedTransaction.BeginAsync, or if a DbContext has begun it, call " +
                "Database.FenceAsync on that context");
        }

        return guard;
    }
}
