using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// While its candidate is the first in line it asks the server whether the leader's own connection is open, and has the seat given back when that
/// has closed. The others in line ask nothing.
/// </summary>
/// <param name="calls">To the server.</param>
/// <param name="candidacy">Who waits.</param>
/// <param name="seat">What was last heard of the seat.</param>
internal sealed class LeaderWatch(RedisCalls calls, Candidacy candidacy, Func<SeatState?> seat)
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    /// <summary>What a leader has to notice the end of its connection: only the second look that finds it closed counts.</summary>
    private static readonly TimeSpan Second = TimeSpan.FromMilliseconds(50);

    private readonly string _me = candidacy.Id.ToString();
    private readonly TimeSpan _bound = RequestBound.Of(candidacy.LeaseDuration);
    private long _term;
    private string _run = "";
    private bool _closed;
    private bool _isLeft;
    private bool _hasTold;

    /// <summary>Never disposed, because it may be cancelled in the moment in which the server answers.</summary>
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
            // The wait in line is over.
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
            // Who was not answered has seen nothing: also a connection that was closed before is looked at twice anew.
            _closed = false;
            if (!_hasTold)
                candidacy.CannotReplace(trouble.Message);
            _hasTold = true;
            await Task.Delay(_bound, calls.Clock, stop);
        }
    }
}
