using AspireElection.Timing;

namespace AspireElection.Stores.Files;

/// <summary>
/// Watches a lease in the file store. It reads the latest term when the folder changes, and also five times per lease
/// duration because notifications can be lost.
/// </summary>
internal sealed class FileLeaseWatch(ILeaseFolder folder, TermFiles terms, TimeProvider clock, ObservedLease observed)
    : LeaseWatch(observed, clock)
{
    /// <summary>
    /// The longest interval between polls of the lease, which matches a follower's maximum default retry period.
    /// </summary>
    private static readonly TimeSpan MaxPollInterval = TimeSpan.FromSeconds(2);

    /// <summary>The lease duration that is assumed until a term file provides the real one.</summary>
    private static readonly TimeSpan AssumedLeaseDuration = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _clock = clock;
    private IDisposable? _subscription;
    private volatile LastTerm? _published;

    public override Sighting? Newest => _published?.ToSighting(_clock);

    protected override async ValueTask<long> RefreshAsync(bool woken)
    {
        _subscription ??= folder.Listen(Signal.Set);
        var last = await terms.ReadLatestAsync();
        // Do not publish a term whose file is still empty, because its creator may yet withdraw it.
        if (_published is null || (!last.IsSameAs(_published) && (last.Number == 0 || last.Record is not null)))
        {
            if (!woken && _published is not null)
                folder.RestartListening();
            _published = last;
            Observed.Publish();
        }

        var period = (last.Record?.Lease ?? AssumedLeaseDuration) / 5;
        return _clock.After(period < MaxPollInterval ? period : MaxPollInterval);
    }

    protected override void StopListening() => _subscription?.Dispose();
}
