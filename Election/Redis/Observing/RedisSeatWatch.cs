using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Watches one seat: looks once, then is told of each change. It looks again only when it was told nothing until the
/// end that it was last told, as when a leader died and nobody follows it. It goes on while this process leads and hears
/// mostly itself: another's term over a wiped server is heard of here, long before the next renewal is refused.
/// </summary>
internal sealed class RedisSeatWatch(RedisCalls calls, ObservedSeat seat) : SeatWatch(seat, calls.Clock), IConnectionListener
{
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(10);

    /// <summary>Those in line try right after the end; their success is told, and need not be looked for.</summary>
    private static readonly TimeSpan Turnover = TimeSpan.FromMilliseconds(50);

    private readonly HeardSeat _heard = new(calls.Clock);
    private bool _listens;
    private volatile bool _news;
    private volatile bool _broken;

    public override Sighting? Newest => _heard.Newest is { State: { } state, EndsAt: var endsAt } ? state.ToSighting(endsAt) : null;

    private RedisChannel News => RedisKeys.News(calls.ChannelPrefix(Seat.Election));

    /// <summary>What is told while the connection is down is lost.</summary>
    public void ConnectionBroke()
    {
        _broken = true;
        Signal.Set();
    }

    public void ConnectionCameBack()
    {
        // The break before it has ended this watch.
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

    /// <summary>A lost answer is waited for as long as any: what is told meanwhile must not wait behind it.</summary>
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
            // It was told instead.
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
