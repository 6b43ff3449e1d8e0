using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>
/// Tracks when each member's heartbeat last changed, for stores without a server that timestamps heartbeats. It uses
/// this process's clock, because the time in a heartbeat comes from another node's clock.
/// </summary>
/// <typeparam name="TBeat">A value that distinguishes a heartbeat from the previous one.</typeparam>
internal sealed class SilentMembers<TBeat>(TimeProvider clock)
    where TBeat : IEquatable<TBeat>
{
    private readonly Lock _gate = new();
    private Dictionary<string, (TBeat Beat, long Since)> _seen = [];
    private long _lookedAt;

    /// <summary>
    /// Records the current members. Each age is based on the member's own clock, and is null if it is unreadable.
    /// </summary>
    public void Saw(IEnumerable<(string Key, TBeat Beat, TimeSpan? Age)> members)
    {
        lock (_gate)
        {
            var now = clock.GetTimestamp();
            (_seen, _lookedAt) = (members.ToDictionary(m => m.Key, m => (m.Beat, Since(m.Key, m.Beat, m.Age ?? TimeSpan.Zero, now))), now);
        }
    }

    /// <summary>Records that a member was alive at a timestamp, based on evidence other than its heartbeat.</summary>
    public void Heard(string key, long at)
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
    public Dictionary<string, TBeat> For(TimeSpan time)
    {
        lock (_gate)
            return _seen.Where(s => clock.GetElapsedTime(s.Value.Since) > time).ToDictionary(s => s.Key, s => s.Value.Beat);
    }

    private long Since(string key, TBeat beat, TimeSpan age, long now)
    {
        if (!_seen.TryGetValue(key, out var known))
            return now;
        // A new heartbeat must have arrived after the previous update, which limits the effect of a wrong clock.
        return known.Beat.Equals(beat) ? known.Since : Math.Max(_lookedAt, now - Math.Max(age.ToTicksOf(clock), 0));
    }
}
