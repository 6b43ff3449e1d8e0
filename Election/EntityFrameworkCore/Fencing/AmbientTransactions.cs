using System.Collections.Concurrent;
using System.Transactions;
using AspireElection.Stores.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace AspireElection.Fencing;

/// <summary>Tracks the fenced ambient transactions on PostgreSQL, and passes them their contexts' events.</summary>
internal static class AmbientTransactions
{
    private static readonly ConcurrentDictionary<Transaction, Guards> Fenced = [];

    /// <summary>A later fence of the same transaction replaces only the idle timeout.</summary>
    public static void Guard(Transaction transaction, FenceTable fence)
    {
        if (!Fenced.TryGetValue(transaction, out var guards))
        {
            // The caller's instance may belong to an inner scope, which disposes it.
            guards = Fenced.GetOrAdd(transaction, new Guards(new(transaction.Clone(), fence.Connection)));
            transaction.TransactionCompleted += (_, _) => Fenced.TryRemove(transaction, out var _);
        }

        if (fence.LimitIdleTime is { } statement)
            guards.IdleLimit = new(statement);
    }

    public static void OnExecuting(CommandEventData data)
    {
        if (Find(data.Context) is { IdleLimit: { } limit } && Providers.IsPostgres(data.Context!.Database))
            limit.Restore(data.Connection);
    }

    public static void OnError(DbContext? context) => Find(context)?.Check.Enlist();

    private static Guards? Find(DbContext? context)
    {
        if (Fenced.IsEmpty || context is null)
            return null;

        var transaction = ContextFence.GetSystemTransaction(context.Database);
        return transaction is null ? null : Fenced.GetValueOrDefault(transaction);
    }

    private sealed class Guards(AmbientTransactionCheck check)
    {
        public AmbientTransactionCheck Check => check;

        public AmbientIdleLimit? IdleLimit { get; set; }
    }
}
