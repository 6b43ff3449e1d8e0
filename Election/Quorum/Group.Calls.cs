using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.Replicated;

namespace AspireElection.Stores.Quorum;

/// <content>Posts calls to the Raft loop and completes the pending ones.</content>
internal sealed partial class Group
{
    /// <summary>The next timestamp at which unconfirmed reads are retried or the published lease expires.</summary>
    private long NextLook => Math.Min(
        _reads.Count > 0 ? ToTimestamp(_readRoundAt + ReadRoundLimit) : long.MaxValue,
        _toldUntil > TimeSpan.Zero ? ToTimestamp(_toldUntil) : long.MaxValue);

    private void Confirmed(RoundConfirmed round)
    {
        if (round.Lease > TimeSpan.Zero)
            Promised(round.Term, round.SentAt + round.Lease);
        if (_renewals.Remove(round.Round, out var renewal))
            renewal.TrySetResult(RenewAnswer.Renewed);
        // A round later than the one started for these reads confirms them too.
        if (_reads.Count == 0 || round.Round < _readRound)
            return;
        foreach (var read in _reads)
            read.Answer.TrySetResult(LedgerAnswer.Read(read.Query.Of(_state)));
        _reads = [];
        StartReadRounds();
    }

    private void Lose(Lost lost)
    {
        var deposed = _held?.Term == lost.Term && lost.Because != LostBecause.Released ? _holder : null;
        if (deposed is not null)
            _lost = _held;
        if (_held?.Term == lost.Term)
            _held = null;
        // Renew immediately so that the deposed leader learns of the loss before its next scheduled renewal.
        deposed?.RenewNow();
        foreach (var renewal in _renewals.Values)
            renewal.TrySetResult(RenewAnswer.Lost);
        _renewals.Clear();
        // The outcome is unknown however the term ended: the next leader may still commit entries already sent.
        foreach (var (_, answer) in _proposals.Values)
            answer.TrySetResult(LedgerAnswer.Unknown);
        _proposals.Clear();
        FailReads();
        foreach (var release in _releases)
            release.TrySetResult(true);
        _releases.Clear();
    }

    private void ForgetCalls(Exception why)
    {
        foreach (var renewal in _renewals.Values)
            renewal.TrySetException(why);
        foreach (var (_, answer) in _proposals.Values)
            answer.TrySetException(why);
        foreach (var read in _reads.Concat(_nextReads))
            read.Answer.TrySetException(why);
        foreach (var release in _releases)
            release.TrySetResult(true);
        _renewals.Clear();
        _proposals.Clear();
        _releases.Clear();
        _reads = [];
        _nextReads = [];
        _held = _lost = null;
        _candidacies.Fail(why);
        while (_work.Reader.TryRead(out var work))
            work.Fail(why);
    }

    private async Task<T> CallAsync<T>(Action<TaskCompletionSource<T>> call, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cancelling = cancellationToken.UnsafeRegister(
            static (a, token) => ((TaskCompletionSource<T>)a!).TrySetCanceled(token), answer);
        Post(() => call(answer), e => answer.TrySetException(e));
        return await answer.Task;
    }

    private void Post(Action run, Action<Exception> fail)
    {
        if (_trouble is { } trouble)
            throw new StoreUnavailableException(trouble.Message, trouble);
        if (!TryPost(run, fail))
        {
            ObjectDisposedException.ThrowIf(_closing.IsCancellationRequested, typeof(QuorumStore));
            throw new StoreUnavailableException($"quorum: election '{_election}' has too many pending calls; retry later");
        }
    }

    private bool TryPost(Action run, Action<Exception> fail)
    {
        if (!_work.Writer.TryWrite(new Work(run, fail)))
            return false;
        _wake.Set();
        return true;
    }

    /// <summary>Removes canceled calls so that calls that never get a response do not accumulate.</summary>
    private static void Prune<T>(Dictionary<long, T> pending, Func<T, Task> task)
    {
        foreach (var over in pending.Where(p => task(p.Value).IsCompleted).Select(p => p.Key).ToList())
            pending.Remove(over);
    }
}
