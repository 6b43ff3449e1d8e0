using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>
/// Tracks when each member's heartbeat last changed, for stores without a server that timestamps heartbeats. It uses
/// this process's clock, because the time in a heartbeat comes from another node's clock.
/// </summary>
/// <typeparam name="THeartbeat">A value that distinguishes a heartbeat from the previous one.</typeparam>
internal sealed class HeartbeatTracker<THeartbeat>(TimeProvider clock)
    where THeartbeat : IEquatable<THeartbeat>
{
    private readonly Lock _gate = new();
    private Dictionary<string, (THeartbeat Beat, long Since)> _seen = [];
    private long _updatedAt;

    /// <summary>
    /// Records the current members' heartbeats. Each heartbeat's age is based on the member's own clock, and is null if
    /// it is unreadable.
    /// </summary>
    public void Update(IEnumerable<(string Key, THeartbeat Beat, TimeSpan? Age)> members)
    {
        lock (_gate)
        {
            var now = clock.GetTimestamp();
            (_seen, _updatedAt) = (
                members.ToDictionary(m => m.Key, m => (m.Beat, Since(m.Key, m.Beat, m.Age ?? TimeSpan.Zero, now))),
                now);
        }
    }

    /// <summary>Records that a member was alive at a timestamp, based on evidence other than its heartbeat.</summary>
    public void MarkAlive(string key, long at)
    {
        lock (_gate)
        {
            if (_seen.TryGetValue(key, out var seen))
                _seen[key] = seen with { Since = Math.Max(seen.Since, at) };
        }
    }

    /// <summary>
    /// Returns the members that have been unresponsive for longer than the timeout, with their last heartbeats.
    /// </summary>
    public Dictionary<string, THeartbeat> GetStale(TimeSpan timeout)
    {
        lock (_gate)
            return _seen.Where(s => clock.GetElapsedTime(s.Value.Since) > timeout)
                .ToDictionary(s => s.Key, s => s.Value.Beat);
    }

    private long Since(string key, THeartbeat beat, TimeSpan age, long now)
    {
        if (!_seen.TryGetValue(key, out var known))
            return now;
        // A new heartbeat must have arrived after the previous update of the member list, which limits the effect of a
        // member's wrong clock.
        return known.Beat.Equals(beat) ? known.Since : Math.Max(_updatedAt, now - Math.Max(age.ToTicksOf(clock), 0));
    }
}
