using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// While its candidate is first in the queue, polls whether the leader's dedicated connection is open, and releases the
/// lease once it has closed. The other waiters do not poll.
/// </summary>
/// <param name="calls">Sends the requests.</param>
/// <param name="candidacy">The waiting candidate.</param>
/// <param name="seat">Returns the latest known state of the lease.</param>
internal sealed class LeaderWatch(RedisCalls calls, Candidacy candidacy, Func<SeatState?> seat)
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The time that a leader has to notice that its connection closed. Only a second poll that finds it closed
    /// triggers the failover.
    /// </summary>
    private static readonly TimeSpan Second = TimeSpan.FromMilliseconds(50);

    private readonly string _me = candidacy.Id.ToString();
    private readonly TimeSpan _bound = RequestBound.Of(candidacy.LeaseDuration);
    private long _term;
    private string _run = "";
    private bool _closed;
    private bool _isLeft;
    private bool _hasTold;

    /// <summary>Never disposed, because it may be canceled just as a response arrives.</summary>
    private CancellationTokenSource Ending { get; } = new();

    public void Begin() => _ = RunAsync(Ending.Token);

    public void End() => Ending.Cancel();

    private async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await Task.Delay(_closed ? Second : Period, calls.Clock, stop);
                if (seat() is { Kind: SeatKind.Held, Line: [var first, ..] } held && first == _me)
                    await LookAsync(held, stop);
                else
                    _closed = false;
            }
        }
        catch (OperationCanceledException)
        {
            // The candidate has left the queue.
        }
    }

    private async Task LookAsync(SeatState held, CancellationToken stop)
    {
        if (_term != held.Token)
            (_term, _run, _closed, _isLeft) = (held.Token, "", false, false);
        if (_closed && !_isLeft)
            _isLeft = !candidacy.MayReplace(held.ToSighting(0).Leader!);
        if (_isLeft)
            return;
        RedisValue[] values = [_term, _run, SeatState.Milliseconds(candidacy.LeaseDuration), _closed ? 1 : 0];
        try
        {
            var answer = (string?)await calls.SeatAsync(RedisScript.Disconnected, candidacy.Election, held.Holder, values, _bound, stop) ?? "";
            _closed = answer == "closed";
            if (!_closed && answer.Length > 1)
                _run = answer;
        }
        catch (StoreUnavailableException trouble)
        {
            // A failed poll observed nothing, so the connection must again be seen closed twice.
            _closed = false;
            if (!_hasTold)
                candidacy.CannotReplace(trouble.Message);
            _hasTold = true;
            await Task.Delay(_bound, calls.Clock, stop);
        }
    }
}
