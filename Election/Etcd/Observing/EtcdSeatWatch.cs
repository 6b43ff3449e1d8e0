namespace AspireElection.Stores.Etcd;

/// <summary>
/// Observes one election. It reads the state once, and then publishes the updates of the process's cache.
/// </summary>
internal sealed class EtcdSeatWatch(EtcdCalls calls, TimeProvider clock, SeatCache cache, Func<WatchStream> watchTerms, ObservedSeat seat) : SeatWatch(seat, clock)
{
    private WatchStream? _terms;
    private volatile Sighting? _told;

    public override Sighting? Newest => _told;

    protected override async ValueTask<long> LookAsync(bool woken)
    {
        if (_terms is null)
        {
            cache.Listen(Signal);
            _terms = watchTerms();
            // Start the watch before the read, so that no later change is missed.
            await _terms.BegunAsync(BeginRequest());
        }

        if (_terms.Trouble is { } trouble)
            throw trouble;
        // This process's heartbeats read the state once per lease duration. A process without heartbeats reads it here.
        if (!woken)
            cache.Hear(SeatLook.Of(await calls.DoAsync(Txn.Of(SeatLook.Operations(Seat.Election, first: 1)), BeginRequest())));
        var (newest, staleAt) = cache.Newest;
        if (!ReferenceEquals(newest, _told))
        {
            _told = newest;
            Seat.Tell();
        }

        return staleAt;
    }

    protected override void StopListening() => cache.StopListening(Signal);
}
