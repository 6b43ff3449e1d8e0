using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Remembers the terms that were active when a wait for them was interrupted. A waiting candidate reads the lease only
/// occasionally, so the leader may have renewed it until the moment the server went down. If the server comes back
/// without its data, it can be trusted only one lease duration after that moment.
/// </summary>
internal sealed class InterruptedWaits(TimeProvider clock)
{
    private readonly Dictionary<string, Sighting> _sightings = new(StringComparer.Ordinal);

    /// <summary>Records that the session on which the candidate was waiting has been lost.</summary>
    public void Record(Candidacy candidacy)
    {
        var until = clock.After(candidacy.LeaseDuration);
        if (candidacy.LastSeen is { Leader: not null } seen && seen.EndsAt < until)
            candidacy.Saw(_sightings[candidacy.Election] = seen with { EndsAt = until });
    }

    /// <summary>
    /// Passes the term that was active when a wait was interrupted on to a candidate that starts a new campaign.
    /// </summary>
    public void ApplyTo(Candidacy candidacy)
    {
        if (!_sightings.TryGetValue(candidacy.Election, out var known))
            return;
        if (clock.Until(known.EndsAt) == TimeSpan.Zero)
            _sightings.Remove(candidacy.Election);
        else if (candidacy.LastSeen is not { } seen ||
            (seen.Leader?.Term == known.Leader!.Term && seen.EndsAt < known.EndsAt))
            candidacy.Saw(known);
    }
}
