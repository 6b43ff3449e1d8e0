namespace AspireElection.Stores.Etcd;

/// <summary>Watches one seat: it looks once, and then passes on what this process hears of it.</summary>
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
            // First: whatever changes after the look is heard.
            await _terms.BegunAsync(BeginRequest());
        }

        if (_terms.Trouble is { } trouble)
            throw trouble;
        // Heartbeats of this process look once a lease; one that has none looks here.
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
