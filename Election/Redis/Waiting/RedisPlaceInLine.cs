using System.Globalization;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// A candidate's wait for the lease in Redis. The first attempt adds it to the queue, and messages then report a
/// reservation for it or the lease's new expiry. It tries again only when it is notified, when the last reported expiry
/// passes, or when its connection is restored.
/// </summary>
internal sealed class RedisPlaceInLine(RedisCalls calls, TimeProvider clock, ReplicaConfirmation? confirmation, Candidacy candidacy)
    : IPlaceInLine, IConnectionListener
{
    private readonly NextTry _next = new(clock, candidacy);
    private readonly string _me = candidacy.Id.ToString();
    private readonly TimeSpan _bound = RequestBound.Of(candidacy.LeaseDuration);
    private volatile bool _reconnected;
    private LeaderWatch? _leaderWatch;
    private bool _wasLate;

    /// <summary>
    /// Resumes the waiter inline, so the thread that receives the reservation sends the acquire request.
    /// </summary>
    public Wake Wake { get; } = new(clock, candidacy.LeaseDuration / 10, onTheSpot: true);

    private RedisChannel News => RedisKeys.News(calls.ChannelPrefix(candidacy.Election));

    private RedisChannel Turn => RedisKeys.Turn(calls.ChannelPrefix(candidacy.Election), candidacy.Id);

    public async ValueTask EnterAsync(CancellationToken cancellationToken)
    {
        if (candidacy.ReplacesDisconnected)
            _leaderWatch = new LeaderWatch(calls, candidacy, () => _next.Seat);
        _leaderWatch?.Begin();
        // Subscribe before joining the queue, because a waiter without a subscription is considered dead.
        await calls.SubscribeAsync(News, HearNews, _bound, cancellationToken);
        await calls.SubscribeAsync(Turn, HearTurn, _bound, cancellationToken);
    }

    public ValueTask<Prospect> LookAsync(CancellationToken cancellationToken) => new(_next.Prospect);

    public async ValueTask<Grant?> TakeAsync(CancellationToken cancellationToken)
    {
        if (_reconnected)
            await ListenAnewAsync(cancellationToken);
        var history = confirmation is null ? null : await confirmation.HistoryAsync(_bound, cancellationToken);
        var (known, orphan) = _next.Begin();
        var sentAt = clock.GetTimestamp();
        RedisValue[] values =
        [
            candidacy.Priority, SeatState.Milliseconds(candidacy.LeaseDuration), candidacy.HighestToken, string.Join(',', known),
            orphan, candidacy.Address ?? string.Empty, _wasLate ? 0 : calls.ServerClock.At(sentAt, _bound),
            calls.Garnet.Verified,
        ];
        var answer = (string[])(await calls.SeatAsync(
            RedisScript.Acquire, candidacy.Election, _me, values, _bound, cancellationToken, GiveBack))!;
        _wasLate = answer is ["late"];
        if (_wasLate)
        {
            // The server rejected the request as late although the response was on time, so its clock jumped or it was
            // replaced.
            _next.Now();
            return null;
        }

        if (answer is ["unverified", var runId])
        {
            var key = RedisKeys.Probe(candidacy.Election).Prepend(calls.KeyPrefix);
            await calls.Garnet.VerifyAsync(runId, key, cancellationToken);
            _next.Now();
            return null;
        }

        // The second field is the server time in a rejection, and the token in a grant. A token is never below the
        // server time.
        calls.ServerClock.Hear(long.Parse(answer[1], CultureInfo.InvariantCulture), sentAt);
        if (GrantedTerm(answer) is { } term)
        {
            if (history is not null)
                await ConfirmAsync(term, history, cancellationToken);
            return new Grant(term, sentAt) { GivenBack = answer[2] == "released" ? true : null };
        }

        var rank = int.Parse(answer[0], CultureInfo.InvariantCulture);
        _next.Refused(SeatState.Parse(answer[2..], _next.Seat), sentAt, orphan, rank);
        return null;
    }

    public async ValueTask LeaveAsync(WaitEnd end)
    {
        _leaderWatch?.End();
        if (end == WaitEnd.Cancelled)
            await GiveUpAsync(RedisScript.Withdraw, []);
        _ = UnsubscribeAsync(end);
    }

    /// <summary>
    /// Does nothing. The attempt at the last known expiry fails and reports the error, unless the connection is
    /// restored first.
    /// </summary>
    public void ConnectionBroke()
    {
    }

    /// <summary>
    /// Retries immediately, because messages may have been missed and a release may have dropped this candidate as
    /// dead.
    /// </summary>
    public void ConnectionCameBack()
    {
        _reconnected = true;
        _next.Now();
        Wake.Set();
    }

    /// <summary>
    /// Subscribes again after a reconnect, because the client tries that only once. If the server rejected it, this
    /// process would miss every reservation, and leaders would keep yielding to a better candidate that never acquires
    /// the lease. A failure here ends the wait, and the next campaign subscribes again.
    /// </summary>
    private async ValueTask ListenAnewAsync(CancellationToken cancellationToken)
    {
        _reconnected = false;
        calls.Unsubscribe(Turn, HearTurn);
        await calls.SubscribeAsync(Turn, HearTurn, _bound, cancellationToken);
    }

    /// <summary>
    /// Unsubscribes after a grant has been delivered, or immediately if there is none, because the candidate's next
    /// campaign subscribes to the same channels.
    /// </summary>
    private async Task UnsubscribeAsync(WaitEnd end)
    {
        if (end == WaitEnd.Granted)
            await Task.Yield();
        calls.Unsubscribe(News, HearNews);
        calls.Unsubscribe(Turn, HearTurn);
    }

    /// <summary>
    /// Waits for the replicas. An unconfirmed term is released, so that it does not block others for a lease duration.
    /// </summary>
    private async ValueTask ConfirmAsync(Term term, string history, CancellationToken cancellationToken)
    {
        var confirmed = false;
        try
        {
            await confirmation!.ConfirmAsync(history, _bound, cancellationToken);
            confirmed = true;
        }
        finally
        {
            if (!confirmed)
                await GiveUpAsync(RedisScript.Release, [term.Token]);
        }
    }

    private void HearTurn(RedisChannel channel, RedisValue message)
    {
        _next.Now();
        Wake.Set();
    }

    private void HearNews(RedisChannel channel, RedisValue message)
    {
        if (SeatState.FromMessage(message, _next.Seat) is { } state && _next.Told(state))
            Wake.Set();
    }

    private Term? GrantedTerm(string[] answer) => answer[0] == "granted"
        ? new Term(candidacy.Election, candidacy.Id, long.Parse(answer[1], CultureInfo.InvariantCulture))
        : null;

    /// <summary>
    /// Releases a grant that arrives after the wait has ended, so that it does not block others for a lease duration.
    /// </summary>
    private void GiveBack(RedisResult late)
    {
        if (GrantedTerm((string[])late!) is { } term)
            _ = GiveUpAsync(RedisScript.Release, [term.Token]);
    }

    private async Task GiveUpAsync(RedisScript script, RedisValue[] values)
    {
        try
        {
            await calls.SeatAsync(
                script, candidacy.Election, _me, values, _bound < RequestBound.Leaving ? _bound : RequestBound.Leaving, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // The candidate unsubscribes from its channel, so no reservation is wasted on it. A lease that it still
            // holds expires.
        }
    }
}
