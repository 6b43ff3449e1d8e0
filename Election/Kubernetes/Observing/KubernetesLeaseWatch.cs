namespace AspireElection.Stores.Kubernetes;

/// <summary>Observes one election by publishing each version of its Lease that this process receives.</summary>
internal sealed class KubernetesLeaseWatch(LeaseCache cache, TimeProvider clock, ObservedLease observed)
    : LeaseWatch(observed, clock)
{
    private readonly TimeProvider _clock = clock;
    private volatile LeaseView? _published;

    public override Sighting? Newest => _published?.ToSighting(_clock);

    protected override ValueTask<long> RefreshAsync(bool woken)
    {
        cache.AddListener(Signal);
        if (cache.GetCurrent(Signal) is { } newest && newest != _published)
        {
            _published = newest;
            Observed.Publish();
        }

        return new(long.MaxValue);
    }

    protected override void StopListening() => cache.RemoveListener(Signal);
}
