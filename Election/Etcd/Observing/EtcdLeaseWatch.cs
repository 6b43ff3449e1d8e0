namespace AspireElection.Stores.Etcd;

/// <summary>
/// Observes one election. It reads the state once, and then publishes the updates of the process's cache.
/// </summary>
internal sealed class EtcdLeaseWatch(
    EtcdClient client, TimeProvider clock, LeaseCache cache, Func<WatchStream> watchTerms, ObservedLease observed)
    : LeaseWatch(observed, clock)
{
    private WatchStream? _termsWatch;
    private volatile Sighting? _published;

    public override Sighting? Newest => _published;

    protected override async ValueTask<long> RefreshAsync(bool woken)
    {
        if (_termsWatch is null)
        {
            cache.Listen(Signal);
            _termsWatch = watchTerms();
            // Start the watch before reading the election state, so that no later change is missed.
            await _termsWatch.WaitUntilStartedAsync(StartRequest());
        }

        if (_termsWatch.Error is { } error)
            throw error;
        // This process's membership heartbeats read the election state once per lease duration. A process without
        // heartbeats reads the state here.
        if (!woken)
            cache.Update(
                LeaseSnapshot.Of(
                    await client.ExecuteAsync(
                        Txn.Of(LeaseSnapshot.Operations(Observed.Election, limit: 1)), StartRequest())));
        var (newest, staleAt) = cache.Latest;
        if (!ReferenceEquals(newest, _published))
        {
            _published = newest;
            Observed.Publish();
        }

        return staleAt;
    }

    protected override void StopListening() => cache.StopListening(Signal);
}
