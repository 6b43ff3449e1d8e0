using AspireElection.Timing;

namespace AspireElection.Stores.Files;

/// <summary>
/// A candidate's entry in the file store's queue. It keeps a waiter file open, and reads the latest term when the
/// folder changes and once per retry period.
/// </summary>
internal sealed class FileQueueEntry(
    ILeaseFolder folder, TermFiles terms, WaitQueue queue, TimeProvider clock, Candidacy candidacy) : IQueueEntry
{
    private IDisposable? _subscription;
    private ILeaseFile? _waiterFile;
    private LastTerm? _last;
    private long _pollAt = long.MaxValue;
    private bool _wasNotified;
    private bool _wasRefused;

    public WakeSignal Wake { get; } = new(clock, candidacy.LeaseDuration / 10);

    public async ValueTask EnterAsync(CancellationToken cancellationToken)
    {
        _subscription = folder.Listen(() =>
        {
            _wasNotified = true;
            Wake.Set();
        });
        _waiterFile = await queue.EnterAsync(candidacy);
    }

    public async ValueTask<AcquireWindow> GetAcquireWindowAsync(CancellationToken cancellationToken)
    {
        // The candidate that won the race for the lease needs a moment to write its term file.
        if (Interlocked.Exchange(ref _wasRefused, false))
            return AcquireWindow.NotYet(clock.After(AcquireWindow.GetReservation(candidacy.LeaseDuration) / 10));

        var wasNotified = Interlocked.Exchange(ref _wasNotified, false);
        var isPoll = !wasNotified && clock.GetTimestamp() >= _pollAt;
        if (!await folder.ExistsAsync(_waiterFile!.Name))
        {
            // The waiter file is gone because the store was wiped, so join the queue again.
            _waiterFile.Dispose();
            _waiterFile = await queue.EnterAsync(candidacy);
        }

        var last = await terms.ReadLatestAsync();
        if (isPoll && !last.IsSameAs(_last))
            folder.RestartListening();

        _last = last;
        _pollAt = clock.After(candidacy.RetryPeriod);
        if (last.Record is { Released: false })
            candidacy.Saw(last.ToSighting(clock));

        return await CreateWindowAsync(last, _waiterFile.Name);
    }

    public async ValueTask<Grant?> TryAcquireAsync(CancellationToken cancellationToken)
    {
        var grant = await terms.TryAcquireAsync(_last!, candidacy);
        _wasRefused = grant is null;
        return grant;
    }

    public ValueTask LeaveAsync(WaitOutcome outcome)
    {
        _subscription?.Dispose();
        _waiterFile?.Dispose();
        return ValueTask.CompletedTask;
    }

    private async ValueTask<AcquireWindow> CreateWindowAsync(LastTerm last, string waiterName)
    {
        var lostUntil = candidacy.LostUntil(clock, token => last.Record?.Token == token);
        if (lostUntil > long.MinValue)
        {
            var storedTokens = await terms.TokensAsync();
            lostUntil = candidacy.LostUntil(clock, storedTokens.Contains);
        }

        var isReleased = last.Record is { Released: true };
        var successor = isReleased ? last.Record!.Successor : null;
        if (last.Number == 0 || successor == waiterName)
            return new AcquireWindow(long.MinValue, lostUntil, RecheckAt: _pollAt);

        // The candidate waits for the lease to expire even if the latest term file is its own. Such a file comes from
        // an attempt that failed halfway, or was written late into a folder that had been emptied. Either way, the
        // holder of the previous term may have just renewed.
        var leaseDuration = last.Record?.Lease ?? candidacy.LeaseDuration;
        var reservation = AcquireWindow.GetReservation(leaseDuration);
        var isReserved = successor is not null && await queue.IsAliveAsync(successor);
        var reserved = isReserved ? reservation : TimeSpan.Zero;
        var delay = isReleased ? reserved : leaseDuration;
        var freeAt = last.SeenAt + delay.ToTicksOf(clock);
        // The queue does not need to be ranked until the lease is free.
        if (clock.GetTimestamp() < freeAt)
            return AcquireWindow.NotYet(Math.Min(freeAt, _pollAt));

        var ahead = await queue.CountAheadAsync(waiterName, successor);
        return new AcquireWindow(freeAt, lostUntil, ahead, reservation / 5, _pollAt);
    }
}
