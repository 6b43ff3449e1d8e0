using System.Collections.Concurrent;
using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Runs the single loop that manages all leases of a process that have the same lease duration. The loop owns their
/// session and their queues, and other threads post changes to it. As a result, no state changes between a request to
/// the server and its response.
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
        // The loop continues inline, so the thread that detects the end of a killed leader also acquires its lease.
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
            // The removal is queued first, so that it runs before the next campaign, which follows the cancellation.
            _posted.Enqueue(() => _lines.Leave(waiter));
            waiter.TrySetCanceled(cancellationToken);
            _wake.Set();
        }
    }

    /// <summary>
    /// Cancels all pending acquisitions and closes every session, which frees all leases. Completes in bounded time.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        _ = _closing.CancelAsync();
        _wake.Set();
        await _loop.WaitAsync(CloseLimit, _clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _session?.Abort();
    }

    /// <summary>Queues an action to run on the loop. Can be called from any thread.</summary>
    public void Post(Action change)
    {
        _posted.Enqueue(change);
        _wake.Set();
    }

    public void Listen() => _server.Listen(HeardFree);

    /// <summary>
    /// Hands out the loop's session if its only work is to wait for one lease, or else returns null. With several
    /// queues, the loop keeps its session to acquire leases that are released individually.
    /// </summary>
    public ISeatSession? Lend() => _lines.Count == 1 && Held.IsEmpty && _turns.NextAt == long.MaxValue ? Interlocked.Exchange(ref _session, null) : null;

    /// <summary>
    /// Makes the session the loop's session. Returns false if the loop already has one or cannot use it.
    /// </summary>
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
                // The delay prevents a tight reconnect loop if the server closes every session immediately.
                await Quietly(Task.Delay(Pause, _clock, _closing.Token));
            }
        }

        // Without this notification, observers would see the last release only with their next poll.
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

    /// <summary>
    /// Waits in a separate task, so that the loop never continues in the synchronization context of the caller that
    /// wakes it.
    /// </summary>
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
        // Closing the session frees its leases. Their leaders were notified but may be stalled, so the session stays
        // open, without heartbeats, until their trust windows have ended.
        if (lost.Count > 0 && session.IsOpen && !_closing.IsCancellationRequested)
            _ = CloseAsync(session, lost.Max(s => s.Lease));
        else
            await CloseAsync(session, TimeSpan.Zero);
    }
}
