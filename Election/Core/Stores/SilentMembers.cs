using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>
/// Since when this process has heard nothing of each member of an election, where no server dates their heartbeats. It is counted on this
/// process's own clock, because what a heartbeat says of its time is of another's.
/// </summary>
/// <typeparam name="TBeat">What tells a heartbeat from the one before.</typeparam>
internal sealed class SilentMembers<TBeat>(TimeProvider clock)
    where TBeat : IEquatable<TBeat>
{
    private readonly Lock _gate = new();
    private Dictionary<string, (TBeat Beat, long Since)> _seen = [];
    private long _lookedAt;

    /// <summary>All members as they are now, each with the age of its heartbeat by the clocks of others; null where it cannot be read.</summary>
    public void Saw(IEnumerable<(string Key, TBeat Beat, TimeSpan? Age)> members)
    {
        lock (_gate)
        {
            var now = clock.GetTimestamp();
            (_seen, _lookedAt) = (members.ToDictionary(m => m.Key, m => (m.Beat, Since(m.Key, m.Beat, m.Age ?? TimeSpan.Zero, now))), now);
        }
    }

    /// <summary>A member was heard of by other means than its heartbeat, at a timestamp.</summary>
    public void Heard(string key, long at)
    {
        lock (_gate)
        {
            if (_seen.TryGetValue(key, out var seen))
                _seen[key] = seen with { Since = Math.Max(seen.Since, at) };
        }
    }

    /// <summary>Those that were silent for longer than that, with their last heartbeats.</summary>
    public Dictionary<string, TBeat> For(TimeSpan time)
    {
        lock (_gate)
            return _seen.Where(s => clock.GetElapsedTime(s.Value.Since) > time).ToDictionary(s => s.Key, s => s.Value.Beat);
    }

    private long Since(string key, TBeat beat, TimeSpan age, long now)
    {
        if (!_seen.TryGetValue(key, out var known))
            return now;
        // A new one came after the last look: a wrong clock is believed no further than that.
        return known.Beat.Equals(beat) ? known.Since : Math.Max(_lookedAt, now - Math.Max(age.ToTicksOf(clock), 0));
    }
}
