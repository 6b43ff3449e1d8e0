using System.Collections.Concurrent;
using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Shares one listening session among all observers of a store. Lease changes arrive through NOTIFY. A fallback poll
/// detects a leader whose session ended without a successor.
/// </summary>
internal sealed class PostgresObservation(Func<IListeningSession> newSession, PostgresErrors errors, TimeProvider clock, ElectionThreads threads) : IAsyncDisposable
{
    private static readonly TimeSpan LongestPoll = WaitStatement.Longest;
    private static readonly TimeSpan ShortestPoll = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, Watch> _watches = new(StringComparer.Ordinal);
    private readonly HashSet<string> _asked = new(StringComparer.Ordinal);
    private readonly Wake _wake = new(clock, TimeSpan.FromSeconds(1));
    private readonly CancellationTokenSource _closing = new();
    private Action<string>? _free;
    private Task? _listening;

    public ISeatWatch WatchOf(ObservedSeat seat) => new Watch(this, seat);

    /// <summary>
    /// Reports a lease that a waiting session has read. That session reads it again soon, so the next poll is skipped.
    /// </summary>
    public void Told(SeenSeat seen)
    {
        if (seen.Sighting.Leader is null || seen.Lease < LongestPoll || !_watches.TryGetValue(seen.Election, out var watch))
            return;
        watch.ToldUntil = clock.After(LongestPoll * 1.2);
        watch.See(seen.Sighting);
    }

    /// <summary>
    /// Registers <paramref name="free"/> to be called with each election whose lease is
    /// released. Notifications can be lost.
    /// </summary>
    public void Listen(Action<string> free) => Change(() => _free = _free - free + free);

    public async ValueTask DisposeAsync()
    {
        // The cancellation is not awaited and the wait for the loop is bounded, because canceling a statement needs a
        // response from the server, which may be unresponsive.
        _ = _closing.CancelAsync();
        _wake.Set();
        await (_listening ?? Task.CompletedTask).WaitAsync(SeatKeeper.CloseLimit, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        EndAll(new ObjectDisposedException(nameof(PostgresStore)));
    }

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            _listening ??= Apart.Start(() => threads.Start(ListenAsync));
        }
    }

    private async Task ListenAsync()
    {
        var closing = _closing.Token;
        try
        {
            await using var session = newSession();
            await session.OpenAsync(Ask, election => _free?.Invoke(election), closing);
            var pollAt = long.MaxValue;
            while (Wanted(ref pollAt) is { } elections)
            {
                closing.ThrowIfCancellationRequested();
                if (elections.Count > 0)
                    pollAt = Math.Min(pollAt, clock.After(See(await session.LookAsync(elections, closing))));
                else if (await session.IdleAsync(_wake, pollAt) is { } end)
                    throw end;
            }
        }
        catch (Exception exception)
        {
            EndAll(closing.IsCancellationRequested ? new ObjectDisposedException(nameof(PostgresStore)) : errors.ForPeople(exception));
        }
    }

    private void Ask(string election)
    {
        lock (_gate)
            _asked.Add(election);
    }

    /// <summary>
    /// Returns the elections to read now, or null if the session is no longer needed and should close.
    /// </summary>
    private List<string>? Wanted(ref long pollAt)
    {
        lock (_gate)
        {
            if (_watches.IsEmpty && _free is null)
            {
                _listening = null;
                return null;
            }

            var now = clock.GetTimestamp();
            if (pollAt <= now)
            {
                _asked.UnionWith(_watches.Where(w => w.Value.ToldUntil <= now).Select(w => w.Key));
                pollAt = _watches.Select(w => w.Value.ToldUntil).Where(until => until > now).Append(long.MaxValue).Min();
            }

            List<string> wanted = [.. _asked.Where(_watches.ContainsKey)];
            _asked.Clear();
            return wanted;
        }
    }

    /// <summary>Notifies the observers and returns the delay until the next poll.</summary>
    private TimeSpan See(List<SeenSeat> seats)
    {
        foreach (var seen in seats)
            _watches.GetValueOrDefault(seen.Election)?.See(seen.Sighting);
        return TimeSpan.FromTicks(Math.Clamp(seats.Min(s => s.Lease / 2 ?? LongestPoll).Ticks, ShortestPoll.Ticks, LongestPoll.Ticks));
    }

    private void EndAll(Exception reason)
    {
        List<Watch> ended;
        lock (_gate)
        {
            (ended, _listening) = ([.. _watches.Values], null);
            _watches.Clear();
        }

        ended.ForEach(w => w.Seat.End(reason));
    }

    private sealed class Watch(PostgresObservation all, ObservedSeat seat) : ISeatWatch
    {
        public ObservedSeat Seat => seat;

        public Sighting? Newest { get; private set; }

        public long ToldUntil { get; set; }

        public void Begin() => all.Change(() =>
        {
            all._watches[seat.Election] = this;
            all._asked.Add(seat.Election);
            all._wake.Set();
        });

        public void End()
        {
            if (all._watches.TryRemove(KeyValuePair.Create(seat.Election, this)) && all._watches.IsEmpty)
                all._wake.Set();
        }

        public void See(Sighting sighting)
        {
            // A free lease has no expiry that could have changed, so there is nothing to report.
            if (sighting.Leader is null && Newest is { Leader: null } last && last.Released == sighting.Released)
                return;
            Newest = sighting;
            seat.Tell();
        }
    }
}
