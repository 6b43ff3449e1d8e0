using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// The leases that one session holds. A single heartbeat renews all of them, and each is released when its term ends.
/// </summary>
/// <param name="clock">Measures lease expiry.</param>
/// <param name="changed">Called outside all locks when there is work to do.</param>
internal sealed class HeldSeats(TimeProvider clock, Action changed)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Term, HeldSeat> _held = [];
    private List<HeldSeat> _ended = [];
    private TaskCompletionSource<RenewAnswer>? _beat;
    private TimeSpan _longestLease;

    // A lower bound for the next expiry. Until then, a loop iteration does not have to scan thousands of leases.
    private long _endAt = long.MaxValue;

    /// <summary>
    /// Whether the session holds no leases on the server, including those that are waiting to be released.
    /// </summary>
    public bool IsEmpty { get { lock (_gate) return _held.Count + _ended.Count == 0; } }

    public void Add(HeldSeat seat)
    {
        lock (_gate)
        {
            _held[seat.Term] = seat;
            _endAt = Math.Min(_endAt, seat.EndsAt);
        }
    }

    public HeldSeat? Of(Term term)
    {
        lock (_gate)
            return _held.GetValueOrDefault(term);
    }

    /// <summary>Requests a renewal, and returns the result of a heartbeat that is sent after this call.</summary>
    public Task<RenewAnswer> Renew(HeldSeat seat, TimeSpan lease)
    {
        Task<RenewAnswer> answer;
        lock (_gate)
        {
            if (seat.IsOver)
                return Task.FromResult(RenewAnswer.Lost);
            seat.EndsAt = Math.Max(seat.EndsAt, clock.After(lease));
            _longestLease = lease > _longestLease ? lease : _longestLease;
            _beat ??= new TaskCompletionSource<RenewAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
            answer = _beat.Task;
        }

        changed();
        return answer;
    }

    /// <summary>
    /// Removes and returns the pending heartbeat request with the longest lease duration that was requested, or returns
    /// null if no renewal is pending.
    /// </summary>
    public (TaskCompletionSource<RenewAnswer> Asked, TimeSpan Lease)? NextBeat()
    {
        lock (_gate)
        {
            var asked = _beat;
            _beat = null;
            return asked is null ? null : (asked, _longestLease);
        }
    }

    /// <summary>
    /// Ends a term and queues its lease for release. The task completes when the lease is released or the session ends.
    /// </summary>
    public Task Release(HeldSeat seat, bool isGivenBack)
    {
        lock (_gate)
        {
            seat.IsGivenBack |= isGivenBack && !seat.IsOver;
            End(seat);
        }

        changed();
        return seat.Free;
    }

    /// <summary>
    /// Removes and returns the leases to release: those whose term has ended, and those that were not renewed for one
    /// lease duration.
    /// </summary>
    public List<HeldSeat> NextEnded()
    {
        List<HeldSeat> silent = [], ended;
        lock (_gate)
        {
            var now = clock.GetTimestamp();
            if (_endAt <= now)
            {
                silent.AddRange(_held.Values.Where(s => s.EndsAt <= now));
                silent.ForEach(End);
            }

            ended = _ended;
            _ended = [];
        }

        silent.ForEach(s => s.TellLeader());
        return ended;
    }

    /// <summary>Queues leases again after an attempt to release them failed.</summary>
    public void GiveBackAgain(List<HeldSeat> seats)
    {
        lock (_gate)
            _ended.AddRange(seats);
    }

    /// <summary>
    /// Ends all terms because the session was lost, and returns the leases whose leaders must be notified.
    /// </summary>
    public List<HeldSeat> Lose()
    {
        lock (_gate)
        {
            List<HeldSeat> lost = [.. _held.Values];
            lost.ForEach(End);
            _beat?.TrySetResult(RenewAnswer.Lost);
            _beat = null;
            _longestLease = TimeSpan.Zero;
            return lost;
        }
    }

    /// <summary>Returns the timestamp at which there is next work to do.</summary>
    public long NextAt()
    {
        lock (_gate)
        {
            if (_ended.Count > 0 || _beat is not null)
                return 0;
            if (_held.Count == 0 || _endAt <= clock.GetTimestamp())
                _endAt = _held.Values.Select(s => s.EndsAt).DefaultIfEmpty(long.MaxValue).Min();
            return _endAt;
        }
    }

    private void End(HeldSeat seat)
    {
        if (seat.IsOver)
            return;
        seat.IsOver = true;
        _held.Remove(seat.Term);
        _ended.Add(seat);
    }
}
