using AspireElection.Timing;

namespace AspireElection.Stores.Files;

/// <summary>
/// Watches a lease in the file store. It reads the latest term when the folder changes, and also five times per lease
/// duration because notifications can be lost.
/// </summary>
internal sealed class FileSeatWatch(ISeatFolder folder, TermFiles terms, TimeProvider clock, ObservedSeat seat) : SeatWatch(seat, clock)
{
    /// <summary>Matches the maximum default retry period of a follower.</summary>
    private static readonly TimeSpan LongestPeriod = TimeSpan.FromSeconds(2);

    /// <summary>Used until a term file provides the lease duration.</summary>
    private static readonly TimeSpan AssumedLease = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _clock = clock;
    private IDisposable? _listening;
    private volatile LastTerm? _told;

    public override Sighting? Newest => _told?.ToSighting(_clock);

    protected override async ValueTask<long> LookAsync(bool woken)
    {
        _listening ??= folder.Listen(Signal.Set);
        var last = await terms.LookAsync();
        // Do not publish a term whose file is still empty, because its creator may yet withdraw it.
        if (_told is null || (!last.SameAs(_told) && (last.Number == 0 || last.Record is not null)))
        {
            if (!woken && _told is not null)
                folder.ListenAnew();
            _told = last;
            Seat.Tell();
        }

        var period = (last.Record?.Lease ?? AssumedLease) / 5;
        return _clock.After(period < LongestPeriod ? period : LongestPeriod);
    }

    protected override void StopListening() => _listening?.Dispose();
}
