using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.StateMachine;

namespace AspireElection.Stores.Quorum;

/// <content>Tracks the lease holder and expiry, and publishes them to observers.</content>
internal sealed partial class Group
{
    private long _leaseTerm;
    private TimeSpan _leaseUntil;
    private long _releasedTerm;
    private (long Term, bool Released, TimeSpan Until) _published;
    private TimeSpan _publishedUntil;

    public Task<LeaseView> GetLeaseAsync(CancellationToken cancellationToken) =>
        CallAsync<LeaseView>(response => response.TrySetResult(LatestLease), cancellationToken);

    /// <summary>Subscribes to future changes of the lease.</summary>
    public Subscription<Sighting> Subscribe() => _observers.Subscribe();

    private LeaseView CommittedLease => new(
        _state.Term,
        _state.Holder,
        RemainingFor(_state.Term),
        _state.Released || (_releasedTerm > 0 && _releasedTerm >= _state.Term));

    /// <summary>
    /// The lease including log entries not yet known to be committed. A majority stores each grant, but followers may
    /// learn of the commit only after a caller has queried them.
    /// </summary>
    private LeaseView LatestLease
    {
        get
        {
            var view = CommittedLease;
            foreach (var entry in _log.After(_appliedIndex))
            {
                if (entry.Kind == EntryKind.Leader && Holder.Parse(entry.Data) is { } holder)
                    view = new LeaseView(entry.Term, holder, RemainingFor(entry.Term), _releasedTerm >= entry.Term);
                else if (entry.Kind == EntryKind.Released && entry.Term == view.Term)
                    view = view with { Released = true };
            }

            return view;
        }
    }

    private TimeSpan RemainingFor(long term) =>
        _leaseTerm == term && _leaseUntil > Now ? _leaseUntil - Now : TimeSpan.Zero;

    private void ExtendLease(long term, TimeSpan until)
    {
        if (term < _leaseTerm)
            return;
        _leaseUntil = term == _leaseTerm && until < _leaseUntil ? _leaseUntil : until;
        _leaseTerm = term;
    }

    private void OnLeaseVacated(long term) => _releasedTerm = Math.Max(_releasedTerm, term);

    /// <summary>Clears the lease expiry, which a peer does not retain across a restart.</summary>
    private void ResetLease()
    {
        _leaseTerm = 0;
        _leaseUntil = TimeSpan.Zero;
    }

    private void PublishLease()
    {
        var view = CommittedLease;
        var isHeld = view.Holder is not null && !view.Released && view.Remaining > TimeSpan.Zero;
        var current = (view.Term, view.Released, Until: isHeld ? _leaseUntil : TimeSpan.Zero);
        _publishedUntil = current.Until;
        if (current == _published)
            return;
        _published = current;
        _observers.Publish(isHeld
            ? new Sighting(view.Holder!.ToLeader(view.Term), ToTimestamp(_leaseUntil))
            : new Sighting(null, 0, view.Released));
    }
}
