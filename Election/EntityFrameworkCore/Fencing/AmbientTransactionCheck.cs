using System.Data;
using System.Data.Common;
using System.Transactions;

namespace AspireElection.Fencing;

/// <summary>
/// Aborts a fenced ambient transaction that PostgreSQL has aborted, whose commit would succeed without storing
/// anything. The check waits for the commit, because a rollback to a savepoint can still recover from the error.
/// </summary>
internal sealed class AmbientTransactionCheck(Transaction transaction, DbConnection connection)
    : IEnlistmentNotification
{
    /// <summary>The context is usually disposed before the commit, and a copy gets the transaction's session.</summary>
    private readonly DbConnection? _copy = (connection as ICloneable)?.Clone() as DbConnection;
    private bool _isEnlisted;

    /// <summary>Called after a statement has failed. Without a failure, the commit needs no check.</summary>
    public void Enlist()
    {
        try
        {
            // An ordinary enlistment would make Npgsql commit in two phases, which is off by default.
            if (!Interlocked.Exchange(ref _isEnlisted, true))
                transaction.EnlistVolatile(this, EnlistmentOptions.EnlistDuringPrepareRequired);
        }
        catch (TransactionException)
        {
            // The transaction has been aborted, so its commit throws anyway.
        }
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
