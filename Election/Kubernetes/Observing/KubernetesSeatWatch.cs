namespace AspireElection.Stores.Kubernetes;

/// <summary>Observes one election by publishing each version of its Lease that this process receives.</summary>
internal sealed class KubernetesSeatWatch(SeatCache cache, TimeProvider clock, ObservedSeat seat) : SeatWatch(seat, clock)
{
    private readonly TimeProvider _clock = clock;
    private volatile SeatView? _told;

    public override Sighting? Newest => _told?.ToSighting(_clock);

    protected override ValueTask<long> LookAsync(bool woken)
    {
        cache.Listen(Signal);
        if (cache.CurrentFor(Signal) is { } newest && newest != _told)
        {
            _told = newest;
            Seat.Tell();
        }

        return new(long.MaxValue);
    }

    protected override void StopListening() => cache.StopListening(Signal);
}
