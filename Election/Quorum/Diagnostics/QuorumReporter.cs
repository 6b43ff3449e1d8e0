using System.Collections.Concurrent;
using System.Net;
using AspireElection.Stores.Quorum.Transport;
using Microsoft.Extensions.Logging;

namespace AspireElection.Stores.Quorum;

/// <summary>
/// Logs a peer's events. State changes are logged once, and recurring errors at most once per minute.
/// </summary>
internal sealed class QuorumReporter(
    ILogger logger, TimeProvider clock, Action<string, int, int>? majority = null, Action<string>? dropped = null)
{
    private const int MaxThrottleKeys = 256;

    private static readonly TimeSpan ThrottleInterval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, long> _lastLoggedAt = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, int> _missing = new(StringComparer.Ordinal);
    private long _refused;

    /// <summary>The total number of refused connections.</summary>
    public long Refusals => Interlocked.Read(ref _refused);

    /// <summary>Reports that a lease update was dropped because an observer is too slow.</summary>
    public void SightingDropped(string election) => dropped?.Invoke(election);

    /// <summary>Reports how many voters were recently reachable, including this peer.</summary>
    public void ReportReachability(string election, int reachable, int eligible)
    {
        if (reachable > eligible / 2)
        {
            if (!_missing.TryRemove(election, out _))
                return;
            QuorumLog.MajorityRestored(logger, election);
            majority?.Invoke(election, reachable, eligible);
            return;
        }

        if (_missing.TryGetValue(election, out var before) && before == reachable)
            return;
        _missing[election] = reachable;
        QuorumLog.NoMajority(logger, election, reachable, eligible);
        majority?.Invoke(election, reachable, eligible);
    }

    public void LogTruncated(string election, string path, long bytes) =>
        QuorumLog.LogTruncated(logger, election, path, bytes);

    public void Failed(string election, string error)
    {
        if (ShouldLog($"failed {election}"))
            QuorumLog.Failed(logger, election, error);
    }

    public void ConnectionFailed(string peer, Exception failure)
    {
        if (ShouldLog($"connection {peer}"))
            QuorumLog.ConnectionFailed(logger, peer, failure.GetType().Name, failure.Message.ReplaceLineEndings(" "));
    }

    public void TemporaryDataFolder(string folder) => QuorumLog.Temporary(logger, folder);

    /// <summary>Reports that this peer refused a connection.</summary>
    /// <param name="peer">The id that the remote side claimed; null if it is unknown.</param>
    /// <param name="reason">The reason for the refusal.</param>
    public void Refused(string? peer, ConnectionRefusal reason)
    {
        var count = Interlocked.Increment(ref _refused);
        if (ShouldLog($"refused {peer} {reason}"))
            QuorumLog.Refused(
                logger, peer is { Length: > 0 } ? $"peer {peer}" : "an unknown client", Describe(reason), count);
    }

    public void RefusedBy(string peer, string reason)
    {
        if (ShouldLog($"refused by {peer} {reason}"))
            QuorumLog.RefusedBy(logger, peer, reason);
    }

    /// <summary>
    /// Explains the status with which a web server responded instead of accepting a WebSocket. Returns null unless the
    /// status indicates a misconfiguration.
    /// </summary>
    public static string? Describe(HttpStatusCode status)
    {
        var advice = (int)status switch
        {
            200 or 404 or 405 => "call app.MapElectionQuorum() in that application, and check the peer's address",
            >= 300 and < 400 or 401 or 403 =>
                "call app.MapElectionQuorum() in that application, and exempt /quorum from any redirection or " +
                "authentication that precedes routing",
            400 => "add the host name of the peer's address to AllowedHosts in that application",
            _ => null,
        };
        return advice is null ? null : $"it responded to {PeerConnections.Path} with HTTP {(int)status}; {advice}";
    }

    public static string Describe(ConnectionRefusal reason) => reason switch
    {
        ConnectionRefusal.Key => "the cluster keys differ; give all peers the same cluster key",
        ConnectionRefusal.List => "the lists of peers or initial leaders differ; give all peers the same ids",
        _ =>
            "the address belongs to a different peer than configured, or to the connecting peer itself; " +
            "correct the peer addresses",
    };

    private bool ShouldLog(string key)
    {
        var now = clock.GetTimestamp();
        if (_lastLoggedAt.TryGetValue(key, out var at) && clock.GetElapsedTime(at) < ThrottleInterval)
            return false;
        if (_lastLoggedAt.Count >= MaxThrottleKeys)
            _lastLoggedAt.Clear();
        _lastLoggedAt[key] = now;
        return true;
    }
}
