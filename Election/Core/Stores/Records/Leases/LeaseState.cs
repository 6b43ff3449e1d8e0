using AspireElection.Timing;

namespace AspireElection.Stores.Records;

/// <summary>The latest known lease record, with the times that this process has measured for it.</summary>
/// <remarks>
/// A follower measures the lease from when it first saw the current stamp. The leader sent that stamp earlier, and
/// measures its trust window from then, so the trust window closes first.
/// </remarks>
/// <param name="View">The record.</param>
/// <param name="SeenAt">The timestamp at which this process first saw the term's current stamp.</param>
/// <param name="Loss">The last data loss that this process has noticed, or null.</param>
/// <param name="HighestToken">The highest fencing token that this process has seen in the record, or 0.</param>
internal sealed record LeaseState(RecordView<LeaseContent> View, long SeenAt, DataLoss? Loss, long HighestToken)
{
    public LeaseContent Lease => View.Content;

    public static LeaseState From(RecordView<LeaseContent> view, LeaseState? previous, TimeProvider clock)
    {
        var highestToken = Math.Max(view.Content.Term?.Token ?? 0, previous?.HighestToken ?? 0);
        if (previous is null)
            return new(view, view.ReceivedAt, null, highestToken);
        var before = previous.Lease.Term;
        var seenAt = view.Content.Term?.Stamp == before?.Stamp ? previous.SeenAt : view.ReceivedAt;
        if (before is null || view.Content.Remembers(before.Token))
            return new(view, seenAt, previous.Loss, highestToken);
        // The lease may have been renewed or acquired between the last poll and the data loss, so it is counted from
        // now. Only its holder knows that neither has happened, and only if the lease could not have expired.
        var until = view.ReceivedAt + before.LeaseDuration.ToTicksOf(clock);
        var isExact = view.ReceivedAt < previous.FreeAt(clock) && !(previous.Loss?.Until > view.ReceivedAt);
        return new(view, seenAt, new DataLoss(until, isExact ? before : null), highestToken);
    }

    /// <summary>Returns the timestamp at which the lease expires, or since which it is known to be free.</summary>
    public long FreeAt(TimeProvider clock) =>
        Lease.Term is { Released: false } term ? SeenAt + term.LeaseDuration.ToTicksOf(clock) : SeenAt;

    /// <summary>Returns the timestamp until which a term that the store has lost may keep a candidate out.</summary>
    public long LostUntil(CandidateId candidate) =>
        Loss is null || Loss.LastTerm?.IsHeldBy(candidate) == true ? long.MinValue : Loss.Until;

    public Sighting ToSighting(TimeProvider clock) => Lease.Term is { Released: false } term
        ? new Sighting(new Leader(term.NodeId, term.Incarnation, term.Address, term.Token, term.Since), FreeAt(clock))
        : new Sighting(null, SeenAt, Released: Lease.Term is not null);
}

/// <param name="Until">The timestamp by which every lease that the store has lost has expired.</param>
/// <param name="LastTerm">The term that held the lease when the data was lost, or null if that is uncertain.</param>
internal sealed record DataLoss(long Until, StoredTerm? LastTerm);
