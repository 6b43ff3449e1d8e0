using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Observes one election: reads the lease once and then follows the published changes.</summary>
/// <remarks>
/// It reads again only if no message arrives before the last known expiry, for example when the leader died without a
/// successor. It keeps running while this process leads: if the server loses its data and grants another term, the
/// watch sees that long before the next renewal is rejected.
/// </remarks>
internal sealed class RedisSeatWatch(RedisCalls calls, ObservedSeat seat) : SeatWatch(seat, calls.Clock), IConnectionListener
{
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Waiting candidates try right after expiry and publish their success, so the watch waits this long before it
    /// polls.
    /// </summary>
    private static readonly TimeSpan Turnover = TimeSpan.FromMilliseconds(50);

    private readonly HeardSeat _heard = new(calls.Clock);
    private bool _listens;
    private volatile bool _news;
    private volatile bool _broken;

    public override Sighting? Newest => _heard.Newest is { State: { } state, EndsAt: var endsAt } ? state.ToSighting(endsAt) : null;

    private RedisChannel News => RedisKeys.News(calls.ChannelPrefix(Seat.Election));

    /// <summary>Fails the watch, because messages that are published while the connection is down are lost.</summary>
    public void ConnectionBroke()
    {
        _broken = true;
        Signal.Set();
    }

    public void ConnectionCameBack()
    {
        // The preceding disconnect has already ended this watch.
    }

    protected override async ValueTask<long> LookAsync(bool woken)
    {
        if (!_listens)
            await AskAsync(cut => calls.SubscribeAsync(News, HearNews, RequestBound.Longest, cut));
        _listens = true;
        if (!woken)
            await AskAsync(ReadAsync);
        if (Interlocked.Exchange(ref _news, false))
            Seat.Tell();
        return _broken ? throw calls.Broken() : QuietUntil();
    }

    protected override void StopListening() => calls.Unsubscribe(News, HearNews);

    private long QuietUntil() => _heard.Newest switch
    {
        { State: { Kind: not SeatKind.Free }, EndsAt: var endsAt } => endsAt + Turnover.ToTicksOf(calls.Clock),
        { State: { Lease.Ticks: > 0 and var lease } } => calls.Clock.After(TimeSpan.FromTicks(lease)),
        _ => calls.Clock.After(Quiet),
    };

    /// <summary>
    /// Runs a request that a message can interrupt, so that an update does not wait for a lost response to time out.
    /// </summary>
    private async ValueTask AskAsync(Func<CancellationToken, ValueTask> ask)
    {
        var cut = BeginRequest();
        try
        {
            if (!_news)
                await ask(cut);
        }
        catch (OperationCanceledException) when (_news)
        {
            // A message delivered the state instead.
        }
    }

    private async ValueTask ReadAsync(CancellationToken cancellationToken)
    {
        var askedAt = calls.Clock.GetTimestamp();
        var before = _heard.Newest.State;
        var answer = await calls.SeatAsync(
            RedisScript.Look, Seat.Election, string.Empty, [], RequestBound.Longest, cancellationToken);
        var state = SeatState.Parse((string[])answer!, before);
        // A process that only observes learns the lease duration from the store.
        if (state.Lease > TimeSpan.Zero)
            calls.DeadConnectionTimeout?.Register(state.Lease);
        var unchanged = state.Kind == SeatKind.Free && before?.Kind == SeatKind.Free && state.Token == before.Token;
        if (_heard.Hear(state, askedAt) && !unchanged)
            _news = true;
    }

    private void HearNews(RedisChannel channel, RedisValue message)
    {
        if (SeatState.FromMessage(message, _heard.Newest.State) is not { } state || !_heard.Hear(state, long.MinValue))
            return;
        _news = true;
        Interrupt();
    }
}
