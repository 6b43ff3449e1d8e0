using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.StateMachine;

namespace AspireElection.Stores.Quorum;

/// <content>Posts calls to the Raft loop and completes the pending calls.</content>
internal sealed partial class Group
{
    /// <summary>The next timestamp at which unconfirmed reads are retried or the published lease expires.</summary>
    private long NextCheckAt => Math.Min(
        _reads.Count > 0 ? ToTimestamp(_readRoundAt + ReadRetryInterval) : long.MaxValue,
        _publishedUntil > TimeSpan.Zero ? ToTimestamp(_publishedUntil) : long.MaxValue);

    private void OnRoundConfirmed(RoundConfirmed round)
    {
        if (round.LeaseDuration > TimeSpan.Zero)
            ExtendLease(round.Term, round.SentAt + round.LeaseDuration);
        if (_renewals.Remove(round.Round, out var renewal))
            renewal.TrySetResult(RenewAnswer.Renewed);
        // A heartbeat round later than the one started for the pending ledger reads confirms those reads too.
        if (_reads.Count == 0 || round.Round < _readRound)
            return;
        foreach (var read in _reads)
            read.Response.TrySetResult(LedgerResponse.Read(read.Query.Execute(_state)));
        _reads = [];
        StartReadRounds();
    }

    private void OnLeadershipLost(LeadershipLost lost)
    {
        var deposed = _held?.Term == lost.Term && lost.Reason != StepDownReason.Released ? _holder : null;
        if (deposed is not null)
            _lost = _held;
        if (_held?.Term == lost.Term)
            _held = null;
        // Renew immediately so that the deposed leader learns of the loss before its next scheduled renewal.
        deposed?.RenewNow();
        foreach (var renewal in _renewals.Values)
            renewal.TrySetResult(RenewAnswer.Lost);
        _renewals.Clear();
        // The outcome of pending ledger writes is unknown however the term ended: the next leader may still commit log
        // entries already sent.
        foreach (var (_, response) in _proposals.Values)
            response.TrySetResult(LedgerResponse.Unknown);
        _proposals.Clear();
        FailReads();
        foreach (var release in _releases)
            release.TrySetResult(true);
        _releases.Clear();
    }

    private void FailPendingCalls(Exception error)
    {
        foreach (var renewal in _renewals.Values)
            renewal.TrySetException(error);
        foreach (var (_, response) in _proposals.Values)
            response.TrySetException(error);
        foreach (var read in _reads.Concat(_nextReads))
            read.Response.TrySetException(error);
        foreach (var release in _releases)
            release.TrySetResult(true);
        _renewals.Clear();
        _proposals.Clear();
        _releases.Clear();
        _reads = [];
        _nextReads = [];
        _held = _lost = null;
        _candidacies.Fail(error);
        while (_work.Reader.TryRead(out var work))
            work.Fail(error);
    }

    private async Task<T> CallAsync<T>(Action<TaskCompletionSource<T>> call, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var response = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cancelling = cancellationToken.UnsafeRegister(
            static (a, token) => ((TaskCompletionSource<T>)a!).TrySetCanceled(token), response);
        Post(() => call(response), e => response.TrySetException(e));
        return await response.Task;
    }

    private void Post(Action run, Action<Exception> fail)
    {
        if (_error is { } error)
            throw new StoreUnavailableException(error.Message, error);
        if (!TryPost(run, fail))
        {
            ObjectDisposedException.ThrowIf(_closing.IsCancellationRequested, typeof(QuorumStore));
            throw new StoreUnavailableException(
                $"quorum: election '{_election}' has too many pending calls; retry later");
        }
    }

    private bool TryPost(Action run, Action<Exception> fail)
    {
        if (!_work.Writer.TryWrite(new WorkItem(run, fail)))
            return false;
        _wakeSignal.Set();
        return true;
    }

    /// <summary>Removes canceled calls so that calls that never get a response do not accumulate.</summary>
    private static void Prune<T>(Dictionary<long, T> pending, Func<T, Task> task)
    {
        foreach (var key in pending.Where(p => task(p.Value).IsCompleted).Select(p => p.Key).ToList())
            pending.Remove(key);
    }
}
