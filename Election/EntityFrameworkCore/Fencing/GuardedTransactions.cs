using System.Data.Common;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Fencing;

/// <summary>Applies a <see cref="TransactionGuard"/> to the fenced transactions of contexts.</summary>
/// <remarks>
/// It listens to EF Core's diagnostic events. An interceptor cannot be added to an existing context, and
/// <c>Database.CommitTransaction</c> would bypass a wrapper around the transaction.
/// </remarks>
internal sealed class GuardedTransactions : IObserver<KeyValuePair<string, object?>>
{
    private static readonly HashSet<string?> Events =
    [
        RelationalEventId.TransactionCommitting.Name,
        RelationalEventId.TransactionCommitted.Name,
        RelationalEventId.TransactionRolledBack.Name,
        RelationalEventId.TransactionDisposed.Name,
        RelationalEventId.CommandError.Name,
        CoreEventId.SaveChangesFailed.Name,
    ];

    private static readonly ConditionalWeakTable<DiagnosticListener, IDisposable> Subscriptions = [];

    /// <summary>
    /// A guard that changes the session belongs to the driver's transaction, which several contexts can share. Any
    /// other belongs to the context's, because Npgsql reuses its transaction objects.
    /// </summary>
    private static readonly ConditionalWeakTable<object, Entry> Entries = [];

    private static readonly Lock Gate = new();

    /// <summary>Makes the commit of a transaction that the application has begun throw if it has ended.</summary>
    public static void CheckBeforeCommit(DatabaseFacade database, FenceTable fence)
    {
        var transaction = database.CurrentTransaction!;
        if (Find(transaction) is null)
            Add(database, transaction, new(fence.CreateGuard(transaction.GetDbTransaction()), ChecksCommit: true));
    }

    /// <summary>Guards a transaction that this library has begun, including its session.</summary>
    /// <param name="database">The context's database.</param>
    /// <param name="fence">The fence table.</param>
    /// <param name="checksCommit">False if the caller commits, and can therefore check asynchronously.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public static async Task<TransactionGuard> GuardAsync(
        DatabaseFacade database, FenceTable fence, bool checksCommit, CancellationToken cancellationToken)
    {
        var transaction = database.CurrentTransaction!;
        var guard = fence.CreateGuard(transaction.GetDbTransaction());
        Add(database, guard.ChangesSession ? transaction.GetDbTransaction() : transaction, new(guard, checksCommit));
        await guard.GuardSessionAsync(reportsErrors: true, cancellationToken);
        return guard;
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (!Events.Contains(value.Key) || value.Value is not DbContextEventData data)
            return;
        if (data is not TransactionEventData ending)
            Find(data.Context?.Database.CurrentTransaction)?.Guard.OnError();
        else if (data.EventId != RelationalEventId.TransactionCommitting)
            Find(ending.Transaction)?.Guard.Release();
        else if (Find(data.Context?.Database.CurrentTransaction) is { ChecksCommit: true } entry)
            entry.Guard.ThrowIfEnded();
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    private static void Add(DatabaseFacade database, object transaction, Entry entry)
    {
        Entries.AddOrUpdate(transaction, entry);
        if (database.GetService<DiagnosticSource>() is not DiagnosticListener listener)
            return;
        lock (Gate)
            Subscriptions.GetValue(listener, static l => l.Subscribe(new GuardedTransactions(), Events.Contains));
    }

    private static Entry? Find(IDbContextTransaction? transaction)
    {
        if (transaction is not IInfrastructure<DbTransaction> relational)
            return null;
        if (Entries.TryGetValue(transaction, out var entry))
            return entry;
        return Find(relational.Instance);
    }

    private static Entry? Find(DbTransaction transaction) =>
        Entries.TryGetValue(transaction, out var entry) ? entry : null;

    private sealed record Entry(TransactionGuard Guard, bool ChecksCommit);
}
