using System.Globalization;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// How a follower waits on Redis. It asks once, which puts it in line, and then waits to be told: that it is its
/// turn, or how long the seat stays taken. It asks again only when it was told so, when the end that it was last told
/// has come, or when its connection came back.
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

    /// <summary>The seat is asked for on the very thread that heard of the turn.</summary>
    public Wake Wake { get; } = new(clock, candidacy.LeaseDuration / 10, onTheSpot: true);

    private RedisChannel News => RedisKeys.News(calls.ChannelPrefix(candidacy.Election));

    private RedisChannel Turn => RedisKeys.Turn(calls.ChannelPrefix(candidacy.Election), candidacy.Id);

    public async ValueTask EnterAsync(CancellationToken cancellationToken)
    {
        if (candidacy.ReplacesDisconnected)
            _leaderWatch = new LeaderWatch(calls, candidacy, () => _next.Seat);
        _leaderWatch?.Begin();
        // First: a message to somebody in line who does not listen yet would count him among the dead.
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
            // It was answered in time: the server's clock has jumped, or it is another server.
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

        // A refusal tells the time; a token is never below it.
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

    /// <summary>The attempt at the end last told fails then, and says so; a connection that comes back before costs nothing.</summary>
    public void ConnectionBroke()
    {
    }

    /// <summary>Messages may have been missed, and a release meanwhile took this candidate for dead.</summary>
    public void ConnectionCameBack()
    {
        _reconnected = true;
        _next.Now();
        Wake.Set();
    }

    /// <summary>
    /// The client subscribes again by itself, once: where the server refused that, nobody in this process would hear of a
    /// turn any more, and each leader would go on making way for a better candidate that takes no seat. A failure here
    /// ends the wait, and the next campaign begins it anew.
    /// </summary>
    private async ValueTask ListenAnewAsync(CancellationToken cancellationToken)
    {
        _reconnected = false;
        calls.Unsubscribe(Turn, HearTurn);
        await calls.SubscribeAsync(Turn, HearTurn, _bound, cancellationToken);
    }

    /// <summary>After the grant was told. Without one at once: the next campaign of this candidate subscribes to the same channels.</summary>
    private async Task UnsubscribeAsync(WaitEnd end)
    {
        if (end == WaitEnd.Granted)
            await Task.Yield();
        calls.Unsubscribe(News, HearNews);
        calls.Unsubscribe(Turn, HearTurn);
    }

    /// <summary>An unconfirmed term leads nobody; it is given back, so that it keeps nobody out for a lease.</summary>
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

    /// <summary>A grant that comes when nobody waits for it any more must not keep the seat from others for a lease.</summary>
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
            // Nobody listens on this candidate's channel any more, so that no turn is lost to it; what it holds by
            // mistake ends with its lease.
        }
    }
}
