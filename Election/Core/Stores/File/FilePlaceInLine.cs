using AspireElection.Timing;

namespace AspireElection.Stores.Files;

/// <summary>
/// A candidate's entry in the file store's queue. It keeps a waiter file open, and reads the latest term when the
/// folder changes and once per retry period.
/// </summary>
internal sealed class FilePlaceInLine(ISeatFolder folder, TermFiles terms, WaitingLine line, TimeProvider clock, Candidacy candidacy) : IPlaceInLine
{
    private IDisposable? _listening;
    private ISeatFile? _place;
    private LastTerm? _last;
    private long _pollAt = long.MaxValue;
    private bool _wasTold;
    private bool _wasRefused;

    public Wake Wake { get; } = new(clock, candidacy.LeaseDuration / 10);

    public async ValueTask EnterAsync(CancellationToken cancellationToken)
    {
        _listening = folder.Listen(() =>
        {
            _wasTold = true;
            Wake.Set();
        });
        _place = await line.EnterAsync(candidacy);
    }

    public async ValueTask<Prospect> LookAsync(CancellationToken cancellationToken)
    {
        // The candidate that won the race needs a moment to write its term.
        if (Interlocked.Exchange(ref _wasRefused, false))
            return Prospect.NotYet(clock.After(Prospect.TurnOf(candidacy.LeaseDuration) / 10));
        var polls = !Interlocked.Exchange(ref _wasTold, false) && clock.GetTimestamp() >= _pollAt;
        if (!await folder.ExistsAsync(_place!.Name))
        {
            // The store was wiped.
            _place.Dispose();
            _place = await line.EnterAsync(candidacy);
        }

        var last = await terms.LookAsync();
        if (polls && !last.SameAs(_last))
            folder.ListenAnew();
        (_last, _pollAt) = (last, clock.After(candidacy.RetryPeriod));
        if (last.Record is { Released: false })
            candidacy.Saw(last.ToSighting(clock));
        return await ProspectAsync(last, _place.Name);
    }

    public async ValueTask<Grant?> TakeAsync(CancellationToken cancellationToken)
    {
        var grant = await terms.TryTakeAsync(_last!, candidacy);
        _wasRefused = grant is null;
        return grant;
    }

    public ValueTask LeaveAsync(WaitEnd end)
    {
        _listening?.Dispose();
        _place?.Dispose();
        return ValueTask.CompletedTask;
    }

    private async ValueTask<Prospect> ProspectAsync(LastTerm last, string place)
    {
        var lostUntil = candidacy.LostUntil(clock, token => last.Record?.Token == token);
        if (lostUntil > long.MinValue)
            lostUntil = candidacy.LostUntil(clock, (await terms.TokensAsync()).Contains);
        var successor = last.Record is { Released: true } ? last.Record.Successor : null;
        if (last.Number == 0 || successor == place)
            return new Prospect(long.MinValue, lostUntil, LookAgainAt: _pollAt);

        // The candidate also waits out its own term. Such a file comes from an attempt that failed halfway, or was
        // written late into a folder that had been emptied. Either way, the holder of the previous term may have just
        // renewed.
        var lease = last.Record?.Lease ?? candidacy.LeaseDuration;
        var turn = Prospect.TurnOf(lease);
        var reserved = successor is not null && await line.IsAliveAsync(successor) ? turn : TimeSpan.Zero;
        var freeAt = last.SeenAt + (last.Record is { Released: true } ? reserved : lease).ToTicksOf(clock);
        // The queue does not need to be ranked until the lease is free.
        return clock.GetTimestamp() < freeAt
            ? Prospect.NotYet(Math.Min(freeAt, _pollAt))
            : new Prospect(freeAt, lostUntil, await line.AheadAsync(place, successor), turn / 5, _pollAt);
    }
}
