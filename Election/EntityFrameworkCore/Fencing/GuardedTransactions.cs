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
    private static readonly ConditionalWeakTable<DbTransaction, Entry> Entries = [];
    private static readonly Lock Gate = new();

    /// <summary>Creates the guard of the context's current transaction. Returns null if it already has one.</summary>
    /// <param name="database">The context's database.</param>
    /// <param name="fence">The fence table.</param>
    /// <param name="watchesEnd">
    /// False if the caller ends the transaction, and can therefore check and release the guard asynchronously.
    /// </param>
    public static TransactionGuard? TryAdd(DatabaseFacade database, FenceTable fence, bool watchesEnd)
    {
        var transaction = database.CurrentTransaction!;
        var inner = transaction.GetDbTransaction();
        if (Find(inner, transaction.TransactionId) is not null)
            return null;
        if (database.GetService<DiagnosticSource>() is DiagnosticListener listener)
        {
            lock (Gate)
                Subscriptions.GetValue(listener, static l => l.Subscribe(new GuardedTransactions(), Events.Contains));
        }

        var guard = fence.CreateGuard(inner);
        Entries.AddOrUpdate(inner, new(transaction.TransactionId, guard, watchesEnd));
        return guard;
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (!Events.Contains(value.Key))
            return;
        if (value.Value is TransactionEventData ending)
            OnEnding(ending);
        else if ((value.Value as DbContextEventData)?.Context?.Database.CurrentTransaction is { } failed)
            Find(failed.GetDbTransaction(), failed.TransactionId)?.Guard.OnError();
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    private static void OnEnding(TransactionEventData data)
    {
        if (Find(data.Transaction, data.TransactionId) is not { WatchesEnd: true, Guard: var guard })
            return;
        if (data.EventId == RelationalEventId.TransactionCommitting)
            guard.ThrowIfEnded();
        else
            guard.Release();
    }

    /// <summary>The ID is compared, because Npgsql reuses its transaction objects.</summary>
    private static Entry? Find(DbTransaction transaction, Guid id) =>
        Entries.TryGetValue(transaction, out var entry) && entry.Id == id ? entry : null;

    private sealed record Entry(Guid Id, TransactionGuard Guard, bool WatchesEnd);
}
