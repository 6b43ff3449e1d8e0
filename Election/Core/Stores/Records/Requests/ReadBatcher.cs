using AspireElection.Timing;

namespace AspireElection.Stores.Records;

/// <summary>
/// Limits a process to 20 read requests per second, however many elections it runs. Reads are sent immediately while a
/// burst allowance lasts, so that a single election never waits. After that, they are collected and sent together.
/// </summary>
/// <param name="clock">The clock that paces the requests.</param>
/// <param name="send">Reads the keys within a timeout.</param>
internal sealed class ReadBatcher(
    TimeProvider clock, Func<IReadOnlyList<string>, TimeSpan, Task<IReadOnlyDictionary<string, StoredRecord>>> send)
{
    /// <summary>The time between requests under load, and the longest that a read waits to be sent.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private const int Burst = 50;
    private const int MaxKeys = 200;

    private readonly Lock _gate = new();
    private Batch? _collecting;
    private long _lastSlot = long.MinValue;

    public async Task<StoredRecord?> ReadAsync(string key, TimeSpan timeout)
    {
        Batch batch;
        long? sendAt = null;
        lock (_gate)
        {
            // A read never joins a batch that has been sent, because that may miss a write that preceded the read.
            if (_collecting is not { Keys.Count: < MaxKeys })
                (_collecting, sendAt) = (new Batch(), ReserveSlot());
            batch = _collecting;
            if (!batch.Keys.Contains(key))
                batch.Keys.Add(key);
            batch.Timeout = timeout > batch.Timeout ? timeout : batch.Timeout;
        }

        if (sendAt is { } at)
            _ = SendAsync(batch, at);
        return (await batch.Result.Task).GetValueOrDefault(key);
    }

    /// <summary>Returns when the next request may be sent. Unused slots accumulate up to the burst allowance.</summary>
    private long ReserveSlot()
    {
        var (now, interval) = (clock.GetTimestamp(), Interval.ToTicksOf(clock));
        return _lastSlot = Math.Clamp(_lastSlot + interval, now - (Burst * interval), now + interval);
    }

    private async Task SendAsync(Batch batch, long at)
    {
        try
        {
            await Task.Delay(clock.Until(at).ForTimer(), clock);
            lock (_gate)
            {
                if (_collecting == batch)
                    _collecting = null;
            }

            batch.Result.SetResult(await send(batch.Keys, batch.Timeout));
        }
        catch (Exception exception)
        {
            batch.Result.SetException(exception);
        }
    }

    private sealed class Batch
    {
        public List<string> Keys { get; } = [];

        public TimeSpan Timeout { get; set; }

        public TaskCompletionSource<IReadOnlyDictionary<string, StoredRecord>> Result { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
