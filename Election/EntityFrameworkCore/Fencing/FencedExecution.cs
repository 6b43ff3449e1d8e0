using System.Data.Common;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Fencing;

/// <summary>Commits work at most once, in a new fenced transaction under the context's execution strategy.</summary>
/// <remarks>A <see cref="OnceCommit"/> has a record that identifies its commit, so it needs no commit log.</remarks>
internal sealed class FencedExecution<TResult>(
    DbContext context, Term term, SqlFenceOptions options, IFencedWork<TResult> work, OnceCommit? once = null)
{
    private readonly string _id = CommitLog.CreateId();
    private bool _mayRetry;
    private bool _isOutcomeUnknown;
    private TResult _result = default!;

    /// <summary>The rejection of the term, or the error of the work's last run or of its commit.</summary>
    private Exception? _failure;

    /// <summary>The length of the commit log before a commit whose outcome is unknown.</summary>
    private long? _countBeforeCommit;

    public async Task<TResult> RunAsync(CancellationToken cancellationToken)
    {
        var strategy = context.Database.CreateExecutionStrategy();
        _mayRetry = strategy.RetriesOnFailure;
        // An error that must not be retried is thrown outside the strategy.
        if (!await strategy.ExecuteAsync(AttemptAsync, cancellationToken))
            ExceptionDispatchInfo.Throw(_failure!);
        return _result;
    }

    /// <returns>False if the term is stale, or the previous attempt failed and cannot be repeated.</returns>
    private async Task<bool> AttemptAsync(CancellationToken cancellationToken)
    {
        var connection = context.Database.GetDbConnection();
        var fence = new FenceTable(connection, options);
        await context.Database.OpenConnectionAsync(cancellationToken);
        try
        {
            await (once?.PrepareAsync(connection, fence, cancellationToken) ??
                fence.EnsureCreatedAsync(cancellationToken));
            await using var transaction = await context.Database.BeginTransactionAsync(cancellationToken);
            return await AttemptAsync(fence, transaction, cancellationToken);
        }
        catch (Exception final) when (final is StaleTermException || _isOutcomeUnknown)
        {
            _failure = final;
            return false;
        }
        finally
        {
            await fence.ResetIdleTimeAsync();
            await context.Database.CloseConnectionAsync();
        }
    }

    private async Task<bool> AttemptAsync(
        FenceTable fence, IDbContextTransaction transaction, CancellationToken cancellationToken)
    {
        var inner = transaction.GetDbTransaction();
        await fence.LimitIdleTimeAsync(inner, cancellationToken);
        try
        {
            // This also waits until the server has ended the previous attempt, which holds the same lock.
            await fence.AdvanceAsync(inner, term, cancellationToken);
        }
        catch (StaleTermException) when (once is not null)
        {
            if (await once.HasCommittedAsync(inner, cancellationToken))
                return true;
            throw;
        }
        catch (StaleTermException) when (_countBeforeCommit is not null)
        {
            if (HasCommitted(await ReadLogAsync(inner, cancellationToken)))
                return true;
            throw;
        }

        if (once is not null && !await once.TryRecordAsync(inner, cancellationToken))
            return true;

        var log = _mayRetry && once is null ? await ReadLogAsync(inner, cancellationToken) : null;
        if (HasCommitted(log))
            return true;
        _countBeforeCommit = null;
        if (_failure is not null && !work.TryPrepareRetry())
            return false;
        if (log is not null)
            await log.AppendAsync(_id, cancellationToken);
        GuardedTransactions.Observe(context.Database);
        var guard = fence.CreateGuard(inner, term);
        guard.IsCheckedByOwner = true;
        await guard.HoldAsync(cancellationToken);
        try
        {
            _result = await work.RunAsync(cancellationToken);
            await guard.ThrowIfEndedAsync(cancellationToken);
            _countBeforeCommit = log?.Count;
            await transaction.CommitAsync(cancellationToken);
            return true;
        }
        catch (Exception failure)
        {
            _failure = failure;
            throw;
        }
    }

    private Task<CommitLog> ReadLogAsync(DbTransaction transaction, CancellationToken cancellationToken) =>
        CommitLog.ReadAsync(transaction, term.Election, options, cancellationToken);

    private bool HasCommitted(CommitLog? log)
    {
        if (_countBeforeCommit is not { } count)
            return false;
        if (log!.HasCommitted(_id, count) is { } hasCommitted)
            return hasCommitted;
        _isOutcomeUnknown = true;
        throw new InvalidOperationException(
            $"Election '{term.Election}': the commit of a fenced transaction failed, and at least " +
            $"{CommitLog.Capacity} others have committed since, so its outcome is unknown and it was not retried. " +
            "Read the data before writing it again.",
            _failure);
    }
}
