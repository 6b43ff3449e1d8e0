using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.Replicated;

namespace AspireElection.Stores.Quorum;

/// <content>Tracks the lease holder and expiry, and publishes them to observers.</content>
internal sealed partial class Group
{
    private long _leaseTerm;
    private TimeSpan _leaseUntil;
    private long _vacated;
    private (long Term, bool Released, TimeSpan Until) _told;
    private TimeSpan _toldUntil;

    public Task<SeatView> SeatAsync(CancellationToken cancellationToken) =>
        CallAsync<SeatView>(answer => answer.TrySetResult(Newest), cancellationToken);

    /// <summary>Subscribes to future changes of the lease.</summary>
    public Subscription<Sighting> Subscribe() => _observers.Subscribe();

    private SeatView Seat => new(
        _state.Term,
        _state.Holder,
        LeftOf(_state.Term),
        _state.Released || (_vacated > 0 && _vacated >= _state.Term));

    /// <summary>
    /// The lease including log entries not yet known to be committed. A majority stores each grant, but followers may
    /// learn of the commit only after a caller has queried them.
    /// </summary>
    private SeatView Newest
    {
        get
        {
            var seat = Seat;
            foreach (var entry in _log.After(_appliedTo))
            {
                if (entry.Kind == EntryKind.Leader && Holder.Parse(entry.Data) is { } holder)
                    seat = new SeatView(entry.Term, holder, LeftOf(entry.Term), _vacated >= entry.Term);
                else if (entry.Kind == EntryKind.Released && entry.Term == seat.Term)
                    seat = seat with { Released = true };
            }

            return seat;
        }
    }

    private TimeSpan LeftOf(long term) => _leaseTerm == term && _leaseUntil > Now ? _leaseUntil - Now : TimeSpan.Zero;

    private void Promised(long term, TimeSpan until)
    {
        if (term < _leaseTerm)
            return;
        _leaseUntil = term == _leaseTerm && until < _leaseUntil ? _leaseUntil : until;
        _leaseTerm = term;
    }

    private void Vacated(long term) => _vacated = Math.Max(_vacated, term);

    /// <summary>Clears the lease expiry, which a peer does not retain across a restart.</summary>
    private void ForgetSeat()
    {
        _leaseTerm = 0;
        _leaseUntil = TimeSpan.Zero;
    }

    private void TellSeat()
    {
        var seat = Seat;
        var taken = seat.Holder is not null && !seat.Released && seat.Left > TimeSpan.Zero;
        var now = (seat.Term, seat.Released, Until: taken ? _leaseUntil : TimeSpan.Zero);
        _toldUntil = now.Until;
        if (now == _told)
            return;
        _told = now;
        _observers.Publish(taken
            ? new Sighting(seat.Holder!.ToLeader(seat.Term), ToTimestamp(_leaseUntil))
            : new Sighting(null, 0, seat.Released));
    }
}
