using System.Collections.Concurrent;
using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// The one loop behind all seats of a process that have the same lease. It owns their session and their lines; others post what they want
/// changed. So nothing changes between a question to the server and its answer.
/// </summary>
internal sealed class SeatKeeper : IAsyncDisposable
{
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    public static readonly TimeSpan CloseLimit = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan LongestUnneeded = TimeSpan.FromSeconds(10);

    private readonly Candidacy _first;
    private readonly ISeatServer _server;
    private readonly TimeProvider _clock;
    private readonly ElectionThreads _threads;
    private readonly ConcurrentQueue<Action> _posted = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly Wake _wake;
    private readonly SeatOutbox _outbox;
    private readonly SeatLines _lines;
    private readonly SeatTurns _turns;
    private readonly HolderWatches _watches;
    private readonly Task _loop;
    private ISeatSession? _session;
    private ISeatSession? _registered;
    private long _unneededAt = long.MaxValue;

    public SeatKeeper(Candidacy first, ISeatServer server, PostgresErrors errors, TimeProvider clock, ElectionThreads threads)
    {
        (_first, _server, _clock, _threads) = (first, server, clock, threads);
        // A killed leader's successor is served by the thread that heard of the end.
        _wake = new Wake(clock, TimeSpan.FromSeconds(1), onTheSpot: true);
        Held = new HeldSeats(clock, _wake.Set);
        _outbox = new SeatOutbox(clock);
        _lines = new SeatLines(Held, _outbox, clock);
        _turns = new SeatTurns(_lines, Held, _outbox, errors, clock);
        _watches = new HolderWatches(this, _lines);
        _loop = Apart.Start(RunAsync);
    }

    public HeldSeats Held { get; }

    public async Task<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        var waiter = new SeatWaiter(candidacy);
        Post(() => _lines.Join(waiter));
        using var closed = _closing.Token.UnsafeRegister(_ => waiter.TrySetCanceled(cancellationToken), null);
        using var cancelled = cancellationToken.UnsafeRegister(Leave, null);
        return await waiter.Task;

        void Leave(object? state)
        {
            // In line before the next campaign, which follows the cancellation.
            _posted.Enqueue(() => _lines.Leave(waiter));
            waiter.TrySetCanceled(cancellationToken);
            _wake.Set();
        }
    }

    /// <summary>Ends all waiting, and closes every session and with it every seat; bounded.</summary>
    public async ValueTask DisposeAsync()
    {
        _ = _closing.CancelAsync();
        _wake.Set();
        await _loop.WaitAsync(CloseLimit, _clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _session?.Abort();
    }

    /// <summary>Has the loop do it; from any thread.</summary>
    public void Post(Action change)
    {
        _posted.Enqueue(change);
        _wake.Set();
    }

    public void Listen() => _server.Listen(HeardFree);

    /// <summary>The loop's own session, where all there is to do is to wait for one seat. With more it is kept, to take those that are given back one by one.</summary>
    public ISeatSession? Lend() => _lines.Count == 1 && Held.IsEmpty && _turns.NextAt == long.MaxValue ? Interlocked.Exchange(ref _session, null) : null;

    /// <summary>Makes it the loop's own session; false where it has one.</summary>
    public bool Adopt(ISeatSession session)
    {
        if (_session is not null || !session.IsOpen || _closing.IsCancellationRequested)
            return false;
        if (session != _registered)
            _lines.RegisterAnew();
        _session = _registered = session;
        return true;
    }

    public async Task<ISeatSession> OpenAsync()
    {
        await _threads.OffTheCallerAsync();
        return await _server.OpenAsync(_first, _closing.Token);
    }

    public async Task CloseAsync(ISeatSession session, TimeSpan after)
    {
        await Quietly(Task.Delay(after, _clock, _closing.Token));
        await Quietly(session.DisposeAsync().AsTask());
    }

    private static async Task Quietly(Task task) => await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    private void HeardFree(string election) => Post(() => _lines.TryNow(election));

    private async Task RunAsync()
    {
        await _threads.OffTheCallerAsync();
        while (!_closing.IsCancellationRequested)
        {
            try
            {
                await TurnAsync();
            }
            catch (Exception exception)
            {
                if (_session is null)
                    _turns.Fail(exception);
                else
                    await GiveUpSessionAsync();
                // A server that ends each session at once must not be asked for the next one without a pause.
                await Quietly(Task.Delay(Pause, _clock, _closing.Token));
            }
        }

        // Observers would else see the last release only when they look by themselves.
        if (_session is not null && Held.IsEmpty && _outbox.NextAt != long.MaxValue)
            await Quietly(_outbox.TellAsync(_session));
        await GiveUpSessionAsync();
        _lines.ByHolder.Clear();
        _watches.Arrange();
        for (DoPosted(); !_watches.IsEmpty; DoPosted())
            await RestAsync(long.MaxValue);
    }

    private async Task TurnAsync()
    {
        DoPosted();
        if (_session is not null)
        {
            await _turns.TurnAsync(_session);
        }
        else if (_lines.Count == 0)
        {
            _outbox.Clear();
        }
        else if (_turns.NextAt <= _clock.GetTimestamp())
        {
            _session = _registered = await OpenAsync();
            _lines.RegisterAnew();
            return;
        }

        _watches.Arrange();
        _unneededAt = _lines.Count > 0 ? long.MaxValue : Math.Min(_unneededAt, _clock.After(LongestUnneeded));
        if (_session is null)
            await RestAsync(_turns.NextAt);
        else if (_clock.GetTimestamp() >= _unneededAt || await _session.IdleAsync(_wake, Math.Min(_unneededAt, _turns.NextAt)) is not null)
            await GiveUpSessionAsync();
    }

    /// <summary>A task of its own, so that the loop never goes on in the synchronization context of whoever wakes it.</summary>
    private async Task RestAsync(long until) => await _wake.WaitUntilAsync(until);

    private void DoPosted()
    {
        for (var left = _posted.Count; left > 0 && _posted.TryDequeue(out var change); left--)
            change();
    }

    private async Task GiveUpSessionAsync()
    {
        if (Interlocked.Exchange(ref _session, null) is not { } session)
            return;
        var lost = Held.Lose();
        lost.ForEach(s => s.TellLeader());
        Held.NextEnded().ForEach(_lines.Free);
        _lines.AllBrokeOff();
        // Closing it frees its seats. Their leaders were told, but may be held up: it is kept, without a heartbeat, until their trust is over.
        if (lost.Count > 0 && session.IsOpen && !_closing.IsCancellationRequested)
            _ = CloseAsync(session, lost.Max(s => s.Lease));
        else
            await CloseAsync(session, TimeSpan.Zero);
    }
}
