using AspireElection.Timing;

namespace AspireElection.Stores.Kubernetes;

/// <summary>
/// A candidate's wait for the lease in Kubernetes. A watch delivers each version of the Lease, and the candidate joins
/// the queue only if it has to wait.
/// </summary>
internal sealed class KubernetesPlaceInLine(LeaseSeat seat, SeatCache cache, WaitingLine line, MembersLease members, TimeProvider clock, Candidacy candidacy)
    : IPlaceInLine
{
    /// <summary>
    /// This many waiters each get their own short time slot. All waiters behind them try concurrently.
    /// </summary>
    private const int MostAhead = 10;

    private readonly TimeSpan _bound = RequestBound.Of(candidacy.LeaseDuration);
    private readonly Waiter _self = new(candidacy.Id, candidacy.Priority);
    private SeatView? _seen;
    private Task? _inLine;

    public Wake Wake { get; } = new(clock, TimeSpan.FromSeconds(1));

    public ValueTask EnterAsync(CancellationToken cancellationToken)
    {
        cache.Listen(Wake);
        return ValueTask.CompletedTask;
    }

    public ValueTask<Prospect> LookAsync(CancellationToken cancellationToken)
    {
        _seen = cache.CurrentFor(Wake);
        if (_seen is null)
            return new(Prospect.NotYet(long.MaxValue));
        if (_seen.Leader is { } leader)
        {
            candidacy.Saw(_seen.ToSighting(clock));
            members.HeardOf(new CandidateId(leader.NodeId, leader.Incarnation), _seen.SeenAt);
        }

        var prospect = ProspectOf(_seen);
        if (prospect.DueAt(clock) > clock.GetTimestamp())
            _inLine ??= line.EnterAsync(_self, _bound);
        return new(prospect);
    }

    public ValueTask<Grant?> TakeAsync(CancellationToken cancellationToken) => seat.TakeAsync(_seen!, candidacy, _bound, cancellationToken);

    public async ValueTask LeaveAsync(WaitEnd end)
    {
        try
        {
            var leaving = _inLine is null ? null : line.LeaveAsync(candidacy.Id, missed: end == WaitEnd.Granted ? _seen!.Own?.Successor : null, _bound);
            if (leaving is null || end != WaitEnd.Cancelled)
                return;
            await leaving;
            await seat.PassOnAsync(candidacy.Id, _bound);
        }
        finally
        {
            // Stop listening last, because the lease may be reserved for this candidate while it is leaving.
            cache.StopListening(Wake);
        }
    }

    private Prospect ProspectOf(SeatView seen)
    {
        // Wait out known terms that belonged to a deleted Lease. This includes the terms of foreign electors, for which
        // every node derives the same token.
        var lostUntil = candidacy.KnownTerms.Where(k => k.Leader!.Term < seen.First || k.Leader.Term > seen.Token).Max(k => (long?)k.EndsAt) ?? long.MinValue;
        var successor = seen.IsReleased ? seen.Own?.Successor : null;
        // If this candidate already holds the lease, the response to its write was lost.
        if (seen.Lease is null || seen.IsHeldBy(candidacy.Id) || (successor is not null && successor == MembersLease.KeyOf(candidacy.Id)))
            return new Prospect(long.MinValue, lostUntil);
        var turn = Prospect.TurnOf(seen.Duration);
        // The previous holder sees its own release first, and the newest candidates may not be in the queue yet, so it
        // waits as if the lease were reserved.
        var reserved = successor is not null || seen.Own?.Holder == candidacy.Id ? turn : TimeSpan.Zero;
        var freeAt = seen.IsReleased ? seen.SeenAt + reserved.ToTicksOf(clock) : seen.EndsAt(clock);
        return new Prospect(freeAt, lostUntil, Math.Min(line.Ahead(_self, successor), MostAhead), turn / 5);
    }
}
