using System.Runtime.CompilerServices;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Remembers which Garnet processes run scripts atomically.</summary>
/// <remarks>
/// The acquire script grants nothing on a Garnet process whose run ID is not in <see cref="Verified"/>. A server that
/// restarts with other flags, and each server of a cluster, is therefore probed separately.
/// </remarks>
internal sealed class GarnetCheck
{
    private const int MaxRemembered = 64;

    private static readonly ConditionalWeakTable<IConnectionMultiplexer, GarnetCheck> Shared = [];

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Task<bool>> _probes = [];
    private readonly IConnectionMultiplexer _connection;
    private readonly TimeProvider _clock;
    private volatile string _verified = "";

    private GarnetCheck(IConnectionMultiplexer connection, TimeProvider clock) =>
        (_connection, _clock) = (connection, clock);

    /// <summary>The run IDs of the Garnet processes that run scripts atomically, separated by commas.</summary>
    public string Verified => _verified;

    /// <summary>The Garnet check that all stores of a Redis client share.</summary>
    public static GarnetCheck For(IConnectionMultiplexer connection, TimeProvider clock) =>
        Shared.GetValue(connection, c => new(c, clock));

    /// <summary>Probes whether a Garnet process runs scripts atomically, unless that is already known.</summary>
    /// <param name="runId">The run ID that the acquire script returned.</param>
    /// <param name="key">The prefix for temporary keys, in the hash slot of the election.</param>
    /// <param name="cancellationToken">Cancels the wait, not the atomicity probe.</param>
    /// <exception cref="StoreUnavailableException">Scripts are not atomic, or the probe failed.</exception>
    public async Task VerifyAsync(string runId, RedisKey key, CancellationToken cancellationToken)
    {
        if (!await ProbeOnce(runId, key).WaitAsync(cancellationToken))
        {
            throw RedisErrors.Unsuitable(
                _connection,
                "is a Garnet server that does not run scripts atomically, which can elect two leaders; "
                + $"start it with {RedisErrors.GarnetFlags}");
        }

        lock (_lock)
            _verified = string.Join(',', _probes.Where(p => HasPassed(p.Value)).Select(p => p.Key));
    }

    private static bool HasPassed(Task<bool> probe) => probe is { IsCompletedSuccessfully: true, Result: true };

    private Task<bool> ProbeOnce(string runId, RedisKey key)
    {
        lock (_lock)
        {
            if (_probes.TryGetValue(runId, out var probe) && probe is { IsFaulted: false, IsCanceled: false })
                return probe;
            if (_probes.Count >= MaxRemembered)
                _probes.Clear();
            probe = _probes[runId] = AtomicityProbe.RunAsync(_connection, key, _clock);
            // Observe the exception, because every caller may have been canceled by the time the probe fails.
            _ = probe.ContinueWith(
                static failed => failed.Exception,
                CancellationToken.None,
                TaskContinuationOptions.OnlyOnFaulted,
                TaskScheduler.Default);
            return probe;
        }
    }
}
