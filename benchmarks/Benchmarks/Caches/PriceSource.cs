using System.Diagnostics;

namespace AspireElection.Benchmarks.Caches;

/// <summary>Simulates the database behind a cache, and counts the loads of all replicas.</summary>
internal sealed class PriceSource
{
    public const int PriceCount = 1000;

    private int _revision;
    private int _loads;
    private long _lastLoadTicks;
    private volatile bool _isDown;

    public static TimeSpan LoadTime { get; } = TimeSpan.FromMilliseconds(200);

    public static TimeSpan FailureTime { get; } = TimeSpan.FromSeconds(1);

    /// <summary>The number of loads that have begun.</summary>
    public int Loads => Volatile.Read(ref _loads);

    public TimeSpan LastLoadTime => TimeSpan.FromTicks(Volatile.Read(ref _lastLoadTicks));

    /// <summary>Changes the data, and returns its new revision.</summary>
    public int Edit() => Interlocked.Increment(ref _revision);

    public void StartOutage() => _isDown = true;

    public async Task<PriceList> LoadAsync(CancellationToken token)
    {
        var time = Stopwatch.StartNew();
        Interlocked.Increment(ref _loads);
        if (_isDown)
        {
            await Task.Delay(FailureTime, token);
            throw new TimeoutException("The source is down.");
        }

        var revision = Volatile.Read(ref _revision);
        await Task.Delay(LoadTime, token);
        var prices = Enumerable.Range(0, PriceCount).ToDictionary(id => $"product-{id}", id => id + 0.99m);
        Volatile.Write(ref _lastLoadTicks, time.Elapsed.Ticks);
        return new PriceList(revision, prices);
    }
}
