using System.Reflection;
using System.Transactions;
using AspireElection.Stores.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Fencing;

/// <summary>Fences a context's transaction: a new one, its own, an enlisted one or an ambient one.</summary>
internal static class ContextFence
{
    private static readonly FieldInfo? IsOwned =
        typeof(RelationalTransaction).GetField("_transactionOwned", BindingFlags.Instance | BindingFlags.NonPublic);

    /// <summary>Returns false for the in-memory provider, which has no transactions and no other process.</summary>
    /// <exception cref="InvalidOperationException">The provider is another one that is not relational.</exception>
    public static bool IsRequired(DatabaseFacade database) =>
        !Providers.IsInMemory(database) && (database.IsRelational() ? true : throw new InvalidOperationException(
            $"The provider {database.ProviderName} is not relational, so its writes cannot be fenced."));

    public static bool HasTransaction(DatabaseFacade database) =>
        database.CurrentTransaction is not null || GetSystemTransaction(database) is not null;

    public static Transaction? GetSystemTransaction(DatabaseFacade database) =>
        database.GetService<IDbContextTransactionManager>() is ITransactionEnlistmentManager connection
            ? connection.EnlistedTransaction ?? connection.CurrentAmbientTransaction
            : null;

    /// <summary>Begins a fenced transaction of a context whose connection is open.</summary>
    public static Task<IDbContextTransaction> BeginAsync(
        DatabaseFacade database, FenceSequence sequence, CancellationToken cancellationToken)
    {
        GuardedTransactions.Observe(database);
        return sequence.BeginAsync(database.BeginTransactionAsync, each => each.GetDbTransaction(), cancellationToken);
    }

    /// <summary>Begins a fenced transaction that the application ends.</summary>
    public static async Task<IDbContextTransaction> BeginAsync(
        DatabaseFacade database, Term term, SqlFenceOptions options, CancellationToken cancellationToken)
    {
        if (database.CurrentTransaction is not null)
            throw new InvalidOperationException("The context already has a transaction. Call FenceAsync to fence it.");

        var fence = new FenceTable(database.GetDbConnection(), options);
        await database.OpenConnectionAsync(cancellationToken);
        IDbContextTransaction? transaction = null;
        try
        {
            transaction = await BeginAsync(database, new(fence, term) { ResetsIdleTime = false }, cancellationToken);
            await fence.CreateGuard(transaction.GetDbTransaction(), term).HoldAsync(cancellationToken);
            return transaction;
        }
        catch when (transaction is not null)
        {
            await FenceSequence.RollBackAsync(transaction);
            throw;
        }
        finally
        {
            // The transaction keeps the connection open.
            await database.CloseConnectionAsync();
        }
    }

    /// <summary>A stale term rolls the transaction back, so that a caller cannot catch the error and commit.</summary>
    public static Task FenceAsync(
        DatabaseFacade database, Term term, SqlFenceOptions options, CancellationToken cancellationToken)
    {
        var table = new FenceTable(database.GetDbConnection(), options);
        GuardedTransactions.Observe(database);
        if (database.CurrentTransaction is { } transaction)
            return FenceAsync(transaction, table, term, cancellationToken);

        var system = GetSystemTransaction(database) ?? throw new InvalidOperationException(
            "The context has no transaction to fence. Begin one first, or call BeginFencedTransactionAsync, " +
            "ExecuteFencedAsync or SaveChangesFencedAsync.");
        if (Providers.IsSqlite(database))
        {
            throw new InvalidOperationException(
                "SQLite ignores a TransactionScope, so the fence would not cover the writes. Remove the scope, and " +
                "call BeginFencedTransactionAsync or ExecuteFencedAsync.");
        }

        return FenceAsync(database, system, table, term, cancellationToken);
    }

    private static async Task FenceAsync(
        IDbContextTransaction transaction, FenceTable table, Term term, CancellationToken cancellationToken)
    {
        var inner = transaction.GetDbTransaction();
        var earlier = GuardedTransactions.Find(transaction);
        var guard = earlier ?? table.CreateGuard(inner, term);
        var isBegunByContext = IsBegunByContext(transaction);
        try
        {
            if (earlier is null && !isBegunByContext && guard.ChangesSession)
            {
                throw FenceTable.CreateUnguardedException(
                    "A transaction from UseTransaction",
                    "Begin it with BeginFencedTransactionAsync or SqlFencedTransaction.BeginAsync");
            }

            await guard.ProbeAsync(cancellationToken);
            await table.FenceAsync(inner, term, cancellationToken);
            if (earlier is not null)
                return;

            if (isBegunByContext)
                await guard.HoldAsync(cancellationToken);
            else
                GuardedTransactions.Attach(transaction, guard);
        }
        catch
        {
            await SqlFence.RollBackAsync(earlier, transaction.RollbackAsync);
            throw;
        }
    }

    private static async Task FenceAsync(
        DatabaseFacade database, Transaction system, FenceTable table, Term term, CancellationToken cancellationToken)
    {
        await database.OpenConnectionAsync(cancellationToken);
        try
        {
            if (!table.CanFenceAmbientTransaction)
            {
                throw FenceTable.CreateUnguardedException(
                    "An ambient transaction",
                    "Remove the TransactionScope, and call BeginFencedTransactionAsync or ExecuteFencedAsync");
            }

            await table.FenceAsync(null, term, cancellationToken);
            if (Providers.IsPostgres(database))
                AmbientTransactions.Guard(system, table);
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

    /// <summary>
    /// Whether EF Core sees the transaction end, which it may not if the application has attached it. EF Core has no
    /// public member for that.
    /// </summary>
    private static bool IsBegunByContext(IDbContextTransaction transaction) =>
        transaction is RelationalTransaction && IsOwned?.GetValue(transaction) is true;
}
