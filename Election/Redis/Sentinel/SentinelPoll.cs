using System.Collections.Concurrent;
using System.Net;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Queries all connected Sentinels. Concurrent callers share a round of queries.</summary>
internal sealed class SentinelPoll(IConnectionMultiplexer sentinels, string service, TimeProvider clock)
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Sentinels that missed the response timeout, each with its last query. Their reports are ignored until they
    /// respond in time again.
    /// </summary>
    private readonly ConcurrentDictionary<EndPoint, Task<SentinelReport?>> _unresponsive = new();

    private readonly Lock _lock = new();
    private Task _current = Task.CompletedTask;
    private Task<SentinelReport[]>? _next;

    /// <summary>
    /// The Sentinels' reports from a round of queries that starts after this call; empty if none responds.
    /// </summary>
    public Task<SentinelReport[]> NextAsync()
    {
        lock (_lock)
            return _next ??= RunAfterAsync(_current);
    }

    private async Task<SentinelReport[]> RunAfterAsync(Task previous)
    {
        // Yielding ensures that the caller has stored this task before the lock is entered below.
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
            (_current, _next) = (_next!, null);
        var reports = await Task.WhenAll(sentinels.GetServers().Where(s => s.IsConnected).Select(QueryAsync));
        return [.. reports.OfType<SentinelReport>()];
    }

    private async Task<SentinelReport?> QueryAsync(IServer sentinel)
    {
        if (_unresponsive.TryGetValue(sentinel.EndPoint, out var last))
        {
            if (!last.IsCompleted)
                return null;
            if (last.IsFaulted || await last is null)
            {
                _unresponsive[sentinel.EndPoint] = IfOnTimeAsync(SentinelReport.QueryAsync(sentinel, service));
                return null;
            }

            _unresponsive.TryRemove(sentinel.EndPoint, out _);
        }

        var query = IfOnTimeAsync(SentinelReport.QueryAsync(sentinel, service));
        try
        {
            return await query.WaitAsync(ResponseTimeout, clock);
        }
        catch (TimeoutException)
        {
            _unresponsive[sentinel.EndPoint] = query;
            return null;
        }
    }

    private async Task<SentinelReport?> IfOnTimeAsync(Task<SentinelReport?> query)
    {
        var started = clock.GetTimestamp();
        var report = await query;
        return clock.GetElapsedTime(started) <= ResponseTimeout ? report : null;
    }
}
