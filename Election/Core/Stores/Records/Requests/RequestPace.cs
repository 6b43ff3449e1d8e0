using AspireElection.Timing;

namespace AspireElection.Stores.Records;

/// <summary>Limits one kind of request to 20 per second, once a burst allowance is used up.</summary>
/// <param name="clock">The clock that paces the requests.</param>
/// <param name="burst">How many requests may be sent without a wait.</param>
internal sealed class RequestPace(TimeProvider clock, int burst)
{
    private readonly Lock _gate = new();
    private long _lastSlot = long.MinValue;

    /// <summary>Waits until the next request may be sent. Such a turn needs no disposal, so it is null.</summary>
    public async Task<IDisposable?> WaitAsync()
    {
        await Task.Delay(clock.Until(ReserveSlot()).ForTimer(), clock);
        return null;
    }

    /// <summary>Returns when the next request may be sent. Unused slots accumulate up to the burst allowance.</summary>
    private long ReserveSlot()
    {
        lock (_gate)
        {
            var (now, interval) = (clock.GetTimestamp(), RecordClient.BatchInterval.ToTicksOf(clock));
            return _lastSlot = Math.Clamp(_lastSlot + interval, now - (burst * interval), now + interval);
        }
    }
}
