using System.Collections.Concurrent;
using AspireElection.Stores.Quorum.Transport;
using Microsoft.Extensions.Logging;

namespace AspireElection.Stores.Quorum;

/// <summary>
/// Logs a peer's events. State changes are logged once, and recurring errors at most once per minute.
/// </summary>
internal sealed class QuorumReporter(ILogger logger, TimeProvider clock, Action<string, int, int>? majority = null, Action<string>? dropped = null)
{
    private const int MostRemembered = 256;

    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, long> _saidAt = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, int> _missing = new(StringComparer.Ordinal);
    private long _refused;

    /// <summary>The total number of refused connections.</summary>
    public long Refusals => Interlocked.Read(ref _refused);

    /// <summary>Reports that an observation was dropped because an observer is too slow.</summary>
    public void SightingDropped(string election) => dropped?.Invoke(election);

    /// <summary>Reports how many voters were recently reachable, including this peer.</summary>
    public void Majority(string election, int reachable, int eligible)
    {
        if (reachable > eligible / 2)
        {
            if (!_missing.TryRemove(election, out _))
                return;
            QuorumLog.MajorityIsBack(logger, election);
            majority?.Invoke(election, reachable, eligible);
            return;
        }

        if (_missing.TryGetValue(election, out var before) && before == reachable)
            return;
        _missing[election] = reachable;
        QuorumLog.NoMajority(logger, election, reachable, eligible);
        majority?.Invoke(election, reachable, eligible);
    }

    public void CutOff(string election, string path, long bytes) => QuorumLog.CutOff(logger, election, path, bytes);

    public void Failed(string election, string trouble)
    {
        if (IsTime($"failed {election}"))
            QuorumLog.Failed(logger, election, trouble);
    }

    public void ConnectionFailed(string peer, Exception failure)
    {
        if (IsTime($"connection {peer}"))
            QuorumLog.ConnectionFailed(logger, peer, failure.GetType().Name, failure.Message.ReplaceLineEndings(" "));
    }

    public void Temporary(string folder) => QuorumLog.Temporary(logger, folder);

    /// <summary>Reports that this peer refused a connection.</summary>
    /// <param name="peer">The id that the remote side claimed; null if it is unknown.</param>
    /// <param name="why">The reason for the refusal.</param>
    public void Refused(string? peer, ConnectionRefusal why)
    {
        var count = Interlocked.Increment(ref _refused);
        if (IsTime($"refused {peer} {why}"))
            QuorumLog.Refused(logger, peer is { Length: > 0 } ? $"peer {peer}" : "an unknown client", Text(why), count);
    }

    public void RefusedBy(string peer, ConnectionRefusal why)
    {
        if (IsTime($"refused by {peer} {why}"))
            QuorumLog.RefusedBy(logger, peer, Text(why));
    }

    public static string Text(ConnectionRefusal why) => why switch
    {
        ConnectionRefusal.Key => "the cluster keys differ; give all peers the same ELECTION_CLUSTER_KEY",
        ConnectionRefusal.List => "the lists of peers or initial leaders differ; give all peers the same ids",
        _ => "the address belongs to a different peer than configured, or to the connecting peer itself; correct the peer addresses",
    };

    private bool IsTime(string what)
    {
        var now = clock.GetTimestamp();
        if (_saidAt.TryGetValue(what, out var at) && clock.GetElapsedTime(at) < Pause)
            return false;
        if (_saidAt.Count >= MostRemembered)
            _saidAt.Clear();
        _saidAt[what] = now;
        return true;
    }
}
