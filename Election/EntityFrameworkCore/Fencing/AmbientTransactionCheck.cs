using System.Collections.Concurrent;
using System.Data;
using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;

namespace AspireElection.Fencing;

/// <summary>
/// Aborts a fenced ambient transaction that PostgreSQL has aborted, whose commit would succeed without storing
/// anything. The check waits for the commit, because a rollback to a savepoint can still recover from the error.
/// </summary>
internal sealed class AmbientTransactionCheck(Transaction transaction, DbConnection connection)
    : IEnlistmentNotification
{
    /// <summary>The fenced transactions in which nothing has failed. Their commits need no check.</summary>
    private static readonly ConcurrentDictionary<Transaction, AmbientTransactionCheck> Unfailed = [];

    /// <summary>The context is usually disposed before the commit, and a copy gets the transaction's session.</summary>
    private readonly DbConnection? _copy = (connection as ICloneable)?.Clone() as DbConnection;

    public static void Watch(Transaction transaction, DbConnection connection)
    {
        // The caller's instance may belong to an inner scope, which disposes it.
        if (Unfailed.TryAdd(transaction, new(transaction.Clone(), connection)))
            transaction.TransactionCompleted += (_, _) => Unfailed.TryRemove(transaction, out var _);
    }

    public static void OnError(DbContext? context)
    {
        if (Unfailed.IsEmpty || context is null)
            return;

        var failed = ContextFence.GetSystemTransaction(context.Database);
        if (failed is not null && Unfailed.TryRemove(failed, out var check))
            check.Enlist();
    }

    public void Prepare(PreparingEnlistment preparingEnlistment)
    {
        try
        {
            Check();
            preparingEnlistment.Done();
        }
        catch (Exception exception)
        {
            preparingEnlistment.ForceRollback(TransactionGuard.CreateEndedException(exception));
        }
    }

    public void Commit(Enlistment enlistment) => enlistment.Done();

    public void Rollback(Enlistment enlistment) => enlistment.Done();

    public void InDoubt(Enlistment enlistment) => enlistment.Done();

    /// <summary>An ordinary enlistment would make Npgsql commit in two phases, which is off by default.</summary>
    private void Enlist()
    {
        try
        {
            transaction.EnlistVolatile(this, EnlistmentOptions.EnlistDuringPrepareRequired);
        }
        catch (TransactionException)
        {
            // The transaction has been aborted, so its commit throws anyway.
        }
    }

    private void Check()
    {
        using var copy = _copy;
        var session = connection.State == ConnectionState.Open ? connection : copy ?? connection;
        using (var scope = new TransactionScope(transaction))
        {
            if (session.State != ConnectionState.Open)
                session.Open();
            scope.Complete();
        }

        // An aborted transaction refuses every statement.
        using var check = session.CreateCommand();
        check.CommandText = "SELECT 1";
        check.ExecuteNonQuery();
    }
}
