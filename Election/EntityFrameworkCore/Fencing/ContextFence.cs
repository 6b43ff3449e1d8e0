using System.Transactions;
using AspireElection.Stores.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Fencing;

/// <summary>Fences the transaction that a context already has: its own, an enlisted one or an ambient one.</summary>
internal static class ContextFence
{
    /// <summary>Returns false for the in-memory provider, which has no transactions and no other process.</summary>
    /// <exception cref="InvalidOperationException">The provider is another one that is not relational.</exception>
    public static bool IsRequired(DatabaseFacade database) =>
        !Providers.IsInMemory(database) && (database.IsRelational() ? true : throw new InvalidOperationException(
            $"The provider {database.ProviderName} is not relational, so its writes cannot be fenced."));

    public static bool HasTransaction(DatabaseFacade database) =>
        database.CurrentTransaction is not null || GetSystemTransaction(database) is not null;

    /// <summary>A stale term rolls the transaction back, so that a caller cannot catch the error and commit.</summary>
    /// <param name="database">The context's database.</param>
    /// <param name="term">The writer's term.</param>
    /// <param name="options">The fence table and the idle timeout.</param>
    /// <param name="endsThroughContext">
    /// Whether EF Core is known to see the transaction end. It does not if the application has attached it.
    /// </param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public static async Task FenceAsync(
        DatabaseFacade database,
        Term term,
        SqlFenceOptions options,
        bool endsThroughContext,
        CancellationToken cancellationToken)
    {
        var table = new FenceTable(database.GetDbConnection(), options);
        if (database.CurrentTransaction is { } transaction)
        {
            try
            {
                await table.FenceAsync(transaction.GetDbTransaction(), term, cancellationToken);
                if (endsThroughContext)
                    await GuardedTransactions.GuardAsync(database, table, checksCommit: true, cancellationToken);
                else
                    GuardedTransactions.CheckBeforeCommit(database, table);
                return;
            }
            catch
            {
                await SqlFence.RollBackAsync(transaction.RollbackAsync);
                throw;
            }
        }

        var system = GetSystemTransaction(database) ?? throw new InvalidOperationException(
            "The context has no transaction to fence. Begin one first, or call BeginFencedTransactionAsync, " +
            "ExecuteFencedAsync or SaveChangesFencedAsync.");
        if (Providers.IsSqlite(database))
        {
            throw new InvalidOperationException(
                "SQLite ignores a TransactionScope, so the fence would not cover the writes. Remove the scope, and " +
                "call BeginFencedTransactionAsync or ExecuteFencedAsync.");
        }

        await database.OpenConnectionAsync(cancellationToken);
        try
        {
            await table.FenceAsync(null, term, cancellationToken);
        }
        catch (Exception exception)
        {
            system.Rollback(exception);
            throw;
        }
        finally
        {
            await database.CloseConnectionAsync();
        }
    }

    private static Transaction? GetSystemTransaction(DatabaseFacade database) =>
        database.GetService<IRelationalConnection>() is ITransactionEnlistmentManager connection
            ? connection.EnlistedTransaction ?? connection.CurrentAmbientTransaction
            : null;
}
