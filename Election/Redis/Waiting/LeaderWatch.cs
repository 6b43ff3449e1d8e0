using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// While its candidate is first in the queue, polls whether the leader's dedicated connection is open, and releases the
/// lease once it has closed. The other waiters do not poll.
/// </summary>
/// <param name="calls">Sends the requests.</param>
/// <param name="candidacy">The waiting candidate.</param>
/// <param name="getState">Returns the latest known state of the lease.</param>
internal sealed class LeaderWatch(RedisCalls calls, Candidacy candidacy, Func<LeaseState?> getState)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The time that a leader has to notice that its dedicated connection closed. Only a second poll that finds the
    /// connection closed triggers the failover.
    /// </summary>
    private static readonly TimeSpan ConfirmationDelay = TimeSpan.FromMilliseconds(50);

    private readonly string _candidateId = candidacy.Id.ToString();
    private readonly TimeSpan _timeout = RequestTimeout.ForLease(candidacy.LeaseDuration);
    private long _token;
    private string _runId = "";
    private bool _closed;
    private bool _isFailoverDeclined;
    private bool _hasReportedError;

    /// <summary>
    /// Stops the polling of the leader's connection. Never disposed, because it may be canceled just as a response
    /// arrives.
    /// </summary>
    private CancellationTokenSource Stopping { get; } = new();

    public void Start() => _ = RunAsync(Stopping.Token);

    public void Stop() => Stopping.Cancel();

    private async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await Task.Delay(_closed ? ConfirmationDelay : PollInterval, calls.Clock, stop);
                if (getState() is { Status: LeaseStatus.Held, QueueHead: [var first, ..] } held &&
                    first == _candidateId)
                    await PollAsync(held, stop);
                else
                    _closed = false;
            }
        }
        catch (OperationCanceledException)
        {
            // The candidate has left the queue.
        }
    }

    private async Task PollAsync(LeaseState held, CancellationToken stop)
    {
        if (_token != held.Token)
            (_token, _runId, _closed, _isFailoverDeclined) = (held.Token, "", false, false);
        if (_closed && !_isFailoverDeclined)
            _isFailoverDeclined = !candidacy.MayReplace(held.ToSighting(0).Leader!);
        if (_isFailoverDeclined)
            return;
        RedisValue[] values = [_token, _runId, LeaseState.ToMilliseconds(candidacy.LeaseDuration), _closed ? 1 : 0];
        try
        {
            var result = (string?)await calls.RunLeaseScriptAsync(
                RedisScript.Disconnected, candidacy.Election, held.Holder, values, _timeout, stop)
                ?? "";
            _closed = result == "closed";
            if (!_closed && result.Length > 1)
                _runId = result;
        }
        catch (StoreUnavailableException error)
        {
            // A failed poll observed nothing, so the leader's connection must again be seen closed twice before a
            // failover.
            _closed = false;
            if (!_hasReportedError)
                candidacy.CannotReplace(error.Message);
            _hasReportedError = true;
            await Task.Delay(_timeout, calls.Clock, stop);
        }
    }
}
