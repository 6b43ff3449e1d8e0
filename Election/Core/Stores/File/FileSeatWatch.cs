using AspireElection.Timing;

namespace AspireElection.Stores.Files;

/// <summary>Watches a seat in a folder: it reads the last term when the folder changes, and five times a lease because news can be lost.</summary>
internal sealed class FileSeatWatch(ISeatFolder folder, TermFiles terms, TimeProvider clock, ObservedSeat seat) : SeatWatch(seat, clock)
{
    /// <summary>An observer looks as often as a follower does by default.</summary>
    private static readonly TimeSpan LongestPeriod = TimeSpan.FromSeconds(2);

    /// <summary>While no term tells the lease.</summary>
    private static readonly TimeSpan AssumedLease = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _clock = clock;
    private IDisposable? _listening;
    private volatile LastTerm? _told;

    public override Sighting? Newest => _told?.ToSighting(_clock);

    protected override async ValueTask<long> LookAsync(bool woken)
    {
        _listening ??= folder.Listen(Signal.Set);
        var last = await terms.LookAsync();
        // Nothing is told of a term whose holder has not written yet: it may still withdraw.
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
