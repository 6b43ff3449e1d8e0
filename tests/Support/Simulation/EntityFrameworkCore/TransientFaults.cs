using System.Data.Common;
using AspireElection.Stores.Sql;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Tests.EntityFrameworkCore;

public enum FaultPoint
{
    None,
    AfterStatement,
    BeforeCommit,
    AfterCommit,
}

/// <summary>Fails once at a point of a transaction, with an error that <see cref="Strategy"/> retries.</summary>
internal sealed class TransientFaults : DbTransactionInterceptor, IDbCommandInterceptor
{
    private bool _isRetryNext;

    public FaultPoint Next { get; set; }

    /// <summary>Runs before the transaction of the second attempt, and outside its strategy.</summary>
    public Func<Task>? BeforeRetry { get; set; }

    public int Transactions { get; private set; }

    public override async ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection,
        TransactionStartingEventData eventData,
        InterceptionResult<DbTransaction> result,
        CancellationToken cancellationToken = default)
    {
        Transactions++;
        if (Interlocked.Exchange(ref _isRetryNext, false) && BeforeRetry is not null)
            await IsolatedTask.Start(() => Task.WhenAny(BeforeRetry())).Unwrap();
        return result;
    }

    public override ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default)
    {
        FailAt(FaultPoint.BeforeCommit);
        return new(result);
    }

    public override Task TransactionCommittedAsync(
        DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        FailAt(FaultPoint.AfterCommit);
        return Task.CompletedTask;
    }

    public async ValueTask<DbDataReader> ReaderExecutedAsync(
        DbCommand command,
        CommandExecutedEventData eventData,
        DbDataReader result,
        CancellationToken cancellationToken = default)
    {
        if (Next == FaultPoint.AfterStatement)
            await result.DisposeAsync();
        FailAt(FaultPoint.AfterStatement);
        return result;
    }

    private void FailAt(FaultPoint point)
    {
        if (Next != point)
            return;
        Next = FaultPoint.None;
        _isRetryNext = true;
        throw new TimeoutException("The connection was lost.");
    }

    /// <summary>Retries every error, so that a test notices one that should not have reached it.</summary>
    public sealed class Strategy(ExecutionStrategyDependencies dependencies)
        : ExecutionStrategy(dependencies, maxRetryCount: 2, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => true;
    }
}
