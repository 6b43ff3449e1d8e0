using System.Data.Common;
using AspireElection.Timing;

namespace AspireElection.Fencing;

/// <summary>Fences a transaction that the application manages, whichever store the election uses.</summary>
/// <remarks>
/// Roll the transaction back after any database error. The error may have ended it and its fence, and MySQL and SQL
/// Server would commit the later statements. <see cref="SqlFencedTransaction"/> prevents that.
/// </remarks>
public static class SqlFence
{
    /// <summary>
    /// Checks that no newer term has written to this database, and keeps that true until the transaction ends by
    /// locking the election's row in the table <c>election_fence</c>. Call it before any other statement.
    /// If it throws, the transaction has been rolled back.
    /// </summary>
    /// <param name="transaction">A transaction on SQL Server, MySQL, MariaDB, SQLite or PostgreSQL.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="StaleTermException">
    /// A newer term, or another holder of the same fencing token, has already written.
    /// </exception>
    /// <exception cref="ArgumentException">
    /// An argument is null or invalid, or the kind of database is not recognized.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The transaction has ended, or the fence table is missing and could not be created.
    /// </exception>
    /// <exception cref="DbException">The database returned an error.</exception>
    public static Task FenceAsync(
        this DbTransaction transaction, Term term, CancellationToken cancellationToken = default) =>
        transaction.FenceAsync(term, new SqlFenceOptions(), cancellationToken);

    /// <summary>
    /// Checks that no newer term has written to this database, and keeps that true until the transaction ends by
    /// locking the election's row in the fence table. Call it before the transaction's other statements.
    /// If it throws, the transaction has been rolled back.
    /// </summary>
    /// <param name="transaction">A transaction on SQL Server, MySQL, MariaDB, SQLite or PostgreSQL.</param>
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
        var connection = transaction.Connection ?? throw new InvalidOperationException("The transaction has ended.");
        try
        {
            await new FenceTable(connection, options).FenceAsync(transaction, term, cancellationToken);
        }
        catch
        {
            await RollBackAsync(transaction.RollbackAsync);
            throw;
        }
    }

    /// <summary>Ensures that a caller that catches a fencing error cannot commit without the fence.</summary>
    internal static async Task RollBackAsync(Func<CancellationToken, Task> rollBack)
    {
        try
        {
            await rollBack(CancellationToken.None);
        }
        catch (Exception exception) when (FenceTable.IsBrokenConnection(exception))
        {
            // The server has already ended the transaction, and the original error says why.
        }
    }
}
