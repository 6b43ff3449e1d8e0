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

    /// <summary>The last attempt's error with the name of the option, if the idle timeout has caused it.</summary>
    private DbException? _idleTimeout;

    public async Task<TResult> RunAsync(CancellationToken cancellationToken)
    {
        var strategy = context.Database.CreateExecutionStrategy();
        _mayRetry = strategy.RetriesOnFailure;
        try
        {
            // An error that must not be retried is thrown outside the strategy.
            if (!await strategy.ExecuteAsync(AttemptAsync, cancellationToken))
                ExceptionDispatchInfo.Throw(_failure!);
        }
        catch (Exception failure)
            when (_idleTimeout is not null && (failure == _failure || failure.InnerException == _failure))
        {
            throw _idleTimeout;
        }

        return _result;
    }

    /// <returns>False if the term is stale, or the previous attempt failed and cannot be repeated.</returns>
    private async Task<bool> AttemptAsync(CancellationToken cancellationToken)
    {
        var fence = new FenceTable(context.Database.GetDbConnection(), options);
        await context.Database.OpenConnectionAsync(cancellationToken);
        try
        {
            await using var transaction = await BeginUnlessCommittedAsync(fence, cancellationToken);
            return transaction is null || await AttemptAsync(fence, transaction, cancellationToken);
        }
        catch (Exception final) when (final is StaleTermException || _isOutcomeUnknown)
        {
            _failure = final;
            _idleTimeout = null;
            return false;
        }
        finally
        {
            await fence.ResetIdleTimeAsync();
            await context.Database.CloseConnectionAsync();
        }
    }

    /// <summary>Returns null if the term is stale, but an earlier attempt has committed.</summary>
    private async Task<IDbContextTransaction?> BeginUnlessCommittedAsync(
        FenceTable fence, CancellationToken cancellationToken)
    {
        try
        {
            // This also waits until the server has ended the previous attempt, which holds the same lock.
            return await ContextFence.BeginAsync(context.Database, new(fence, term, once), cancellationToken);
        }
        catch (StaleTermException) when (once is not null && _failure is not null)
        {
            if (await once.HasCommittedAsync(fence, cancellationToken))
                return null;
            throw;
        }
        catch (StaleTermException) when (_countBeforeCommit is not null)
        {
            if (HasCommitted(await CommitLog.ReadAsync(fence, null, term.Election, cancellationToken)))
                return null;
            throw;
        }
    }

    private async Task<bool> AttemptAsync(
        FenceTable fence, IDbContextTransaction transaction, CancellationToken cancellationToken)
    {
        if (once is { IsNew: false })
            return true;

        var inner = transaction.GetDbTransaction();
        var needsLog = _mayRetry && once is null;
        var log = needsLog ? await CommitLog.ReadAsync(fence, inner, term.Election, cancellationToken) : null;
        if (HasCommitted(log))
            return true;
        _countBeforeCommit = null;
        if (_failure is not null && !work.TryPrepareRetry())
            return false;
        if (log is not null)
            await log.AppendAsync(_id, cancellationToken);
        var guard = fence.CreateGuard(inner, term);
        guard.IsCheckedByOwner = true;
        await guard.HoldAsync(cancellationToken);
        var idleTimeout = fence.WatchIdleTimeout();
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
            _idleTimeout = idleTimeout.Explain(failure);
            throw;
        }
    }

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
