using System.Data.Common;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Fencing;

/// <summary>Applies a <see cref="TransactionGuard"/> to the fenced transactions of contexts.</summary>
/// <remarks>
/// It listens to EF Core's diagnostic events. An interceptor cannot be added to an existing context, and
/// <c>Database.CommitTransaction</c> would bypass a wrapper around the transaction.
/// </remarks>
internal sealed class GuardedTransactions : IObserver<KeyValuePair<string, object?>>, IObserver<DiagnosticListener>
{
    private static readonly Dictionary<string, Action<DbContextEventData>> Handlers = new()
    {
        [CoreEventId.SaveChangesStarting.Name!] = OnSaving,
        [RelationalEventId.CommandCreating.Name!] = data => ThrowIfSessionIsLost(Find(data.Context)),
        [RelationalEventId.CommandExecuting.Name!] = OnExecuting,
        [RelationalEventId.CommandError.Name!] = OnFailed,
        [CoreEventId.QueryIterationFailed.Name!] = OnFailed,
        [CoreEventId.SaveChangesFailed.Name!] = OnFailed,
        [RelationalEventId.RollingBackToTransactionSavepoint.Name!] =
            data => Find(data.Context)?.OnRollingBackToSavepoint(),
        [RelationalEventId.RolledBackToTransactionSavepoint.Name!] =
            data => Find(data.Context)?.OnRolledBackToSavepoint(),
        [RelationalEventId.TransactionCommitting.Name!] = OnCommitting,
        [RelationalEventId.TransactionCommitted.Name!] = OnEnded,
        [RelationalEventId.TransactionRolledBack.Name!] = OnEnded,
        [RelationalEventId.TransactionDisposed.Name!] = OnEnded,
    };

    private static readonly ConditionalWeakTable<DiagnosticListener, IDisposable> Subscriptions = [];

    /// <summary>
    /// The guards of transactions that can end unseen, and therefore hold no session. They belong to the context's
    /// transaction, because Npgsql reuses its own transaction objects.
    /// </summary>
    private static readonly ConditionalWeakTable<IDbContextTransaction, TransactionGuard> Attached = [];

    private static readonly Lock Gate = new();

    /// <summary>A context with other options has another listener, and can share a fenced transaction.</summary>
    private static readonly Lazy<IDisposable> AllListeners =
        new(() => DiagnosticListener.AllListeners.Subscribe(new GuardedTransactions()));

    /// <summary>Subscribes to the events of every context.</summary>
    public static void ObserveAll() => _ = AllListeners.Value;

    /// <summary>Subscribes to the events of a context. Call it before guarding its transaction.</summary>
    public static void Observe(DatabaseFacade database)
    {
        ObserveAll();
        if (database.GetService<DiagnosticSource>() is DiagnosticListener listener)
            Subscribe(listener);
        ContextCommands.ResumeEvents(database);
    }

    /// <summary>Guards a transaction that the application may end without EF Core.</summary>
    public static void Attach(IDbContextTransaction transaction, TransactionGuard guard) =>
        Attached.TryAdd(transaction, guard);

    /// <summary>Returns the guard of a context's transaction, or null if that is not fenced.</summary>
    public static TransactionGuard? Find(IDbContextTransaction? transaction)
    {
        if (transaction is not IInfrastructure<DbTransaction> relational)
            return null;
        return Attached.TryGetValue(transaction, out var guard) ? guard : TransactionGuard.Find(relational.Instance);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value.Value is DbContextEventData data && Handlers.TryGetValue(value.Key, out var handle))
            handle(data);
    }

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == DbLoggerCategory.Name)
            Subscribe(value);
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    private static void Subscribe(DiagnosticListener listener)
    {
        lock (Gate)
            Subscriptions.GetValue(listener, static l => l.Subscribe(new GuardedTransactions(), Handlers.ContainsKey));
    }

    private static TransactionGuard? Find(DbContext? context) => Find(context?.Database.CurrentTransaction);

    /// <summary>EF Core would forget the transaction, open a new session, and commit each statement there.</summary>
    private static void ThrowIfSessionIsLost(TransactionGuard? guard)
    {
        if (guard?.HasLostSession == true)
            throw TransactionGuard.CreateEndedException();
    }

    private static void OnSaving(DbContextEventData data)
    {
        if (Find(data.Context) is not { } guard)
            return;

        ThrowIfSessionIsLost(guard);
        ContextCommands.ResumeEvents(data.Context!.Database);
    }

    private static void OnExecuting(DbContextEventData data)
    {
        var executing = (CommandEventData)data;
        AmbientTransactions.OnExecuting(executing);
        if (executing.CommandSource == CommandSource.SaveChanges && Find(data.Context) is { ChangesSession: true })
            ContextCommands.RemoveAutocommit(executing.Command, data.Context!);
    }

    private static void OnFailed(DbContextEventData data)
    {
        Find(data.Context)?.OnError();
        AmbientTransactions.OnError(data.Context);
    }

    private static void OnCommitting(DbContextEventData data)
    {
        if (Find(data.Context) is { IsCheckedByOwner: false } guard)
            guard.ThrowIfEnded();
    }

    private static void OnEnded(DbContextEventData data) =>
        TransactionGuard.Find(((TransactionEventData)data).Transaction)?.Release();
}
