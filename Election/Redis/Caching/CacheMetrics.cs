using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using AspireElection.Telemetry;

namespace AspireElection.Caching;

/// <summary>Reports one cache of one replica, until it is disposed.</summary>
internal sealed class CacheMetrics : IDisposable
{
    private static readonly ConcurrentDictionary<CacheMetrics, bool> All = [];

    private static readonly Counter<long> Loads = ElectionTelemetry.Meter.CreateCounter<long>(
        "election.cache.loads", "{load}", "Calls of a cache's loader, by the leader's job or by a replica for itself");

    private readonly TagList _tags;
    private readonly Func<TimeSpan?> _getAge;
    private readonly Func<long?> _getSize;

    static CacheMetrics()
    {
        ElectionTelemetry.Meter.CreateResettingGauge(
            "election.cache.age",
            () => Observe(cache => cache._getAge()?.TotalSeconds),
            "s",
            "Time since this replica's copy of a cache was loaded. Read it per replica, not as a sum");
        ElectionTelemetry.Meter.CreateResettingGauge(
            "election.cache.size",
            () => Observe(cache => cache._getSize()),
            "By",
            "Size of the JSON of a cache's shared value. Read it per replica, not as a sum");
    }

    public CacheMetrics(ElectionTelemetry node, string cache, Func<TimeSpan?> getAge, Func<long?> getSize)
    {
        _tags = node.CreateTags("election.job", cache);
        _getAge = getAge;
        _getSize = getSize;
        All[this] = true;
    }

    /// <param name="loader">Either <c>leader</c> or <c>replica</c>.</param>
    /// <param name="load">A load that has started.</param>
    public async Task<T> CountAsync<T>(string loader, Task<T> load)
    {
        try
        {
            return await load;
        }
        finally
        {
            var tags = _tags;
            tags.Add("election.cache.loader", loader);
            tags.Add("outcome", OutcomeOf(load));
            Loads.Add(1, tags);
        }
    }

    public void Dispose() => All.TryRemove(this, out _);

    private static string OutcomeOf(Task load) => load.Status switch
    {
        TaskStatus.RanToCompletion => "done",
        TaskStatus.Canceled => "canceled",
        _ => "failed",
    };

    private static IEnumerable<Measurement<T>> Observe<T>(Func<CacheMetrics, T?> getValue)
        where T : struct
    {
        foreach (var cache in All.Keys)
        {
            if (getValue(cache) is { } value)
                yield return new(value, cache._tags);
        }
    }
}
