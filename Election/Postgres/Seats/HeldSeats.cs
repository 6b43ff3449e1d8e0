using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>The seats that the session of a process holds: one heartbeat renews them all, and each is given back when its term is over.</summary>
/// <param name="clock">When a seat runs out.</param>
/// <param name="changed">Called when there is something to do, outside all locks.</param>
internal sealed class HeldSeats(TimeProvider clock, Action changed)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Term, HeldSeat> _held = [];
    private List<HeldSeat> _ended = [];
    private TaskCompletionSource<RenewAnswer>? _beat;
    private TimeSpan _longestLease;

    // Not later than the next seat runs out: until then a turn looks at none of the thousands.
    private long _endAt = long.MaxValue;

    /// <summary>Whether the server knows of any, also of those that are still to be given back.</summary>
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

    /// <summary>The answer to a heartbeat that is sent after this call.</summary>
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

    /// <summary>Everybody who asked for a heartbeat until now, and the longest lease that any of them wants; null when nobody did.</summary>
    public (TaskCompletionSource<RenewAnswer> Asked, TimeSpan Lease)? NextBeat()
    {
        lock (_gate)
        {
            var asked = _beat;
            _beat = null;
            return asked is null ? null : (asked, _longestLease);
        }
    }

    /// <summary>Ends a term and has its seat given back; completes when it is, or when the session has ended.</summary>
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

    /// <summary>Seats to be given back: of terms that are over, and of those that nobody has renewed for a lease.</summary>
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

    /// <summary>They could not be given back, and still are to be.</summary>
    public void GiveBackAgain(List<HeldSeat> seats)
    {
        lock (_gate)
            _ended.AddRange(seats);
    }

    /// <summary>The session is gone, and all seats with it: their leaders, who are to be told.</summary>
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

    /// <summary>Until when there is nothing to do.</summary>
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
