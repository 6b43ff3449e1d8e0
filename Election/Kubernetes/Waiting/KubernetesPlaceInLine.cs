using AspireElection.Timing;

namespace AspireElection.Stores.Kubernetes;

/// <summary>How a follower waits on Kubernetes: a watch tells it each version of the Lease. It lines up only where it has to wait.</summary>
internal sealed class KubernetesPlaceInLine(LeaseSeat seat, SeatCache cache, WaitingLine line, MembersLease members, TimeProvider clock, Candidacy candidacy)
    : IPlaceInLine
{
    /// <summary>How many waiters are given a moment each before all that come after them try at once.</summary>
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
            // Last: its turn may come while it leaves.
            cache.StopListening(Wake);
        }
    }

    private Prospect ProspectOf(SeatView seen)
    {
        // Terms of a Lease that was deleted. Those of foreign electors count too: here they have a token that every node works out alike.
        var lostUntil = candidacy.KnownTerms.Where(k => k.Leader!.Term < seen.First || k.Leader.Term > seen.Token).Max(k => (long?)k.EndsAt) ?? long.MinValue;
        var successor = seen.IsReleased ? seen.Own?.Successor : null;
        // Where it holds the seat, it was never told so.
        if (seen.Lease is null || seen.IsHeldBy(candidacy.Id) || (successor is not null && successor == MembersLease.KeyOf(candidacy.Id)))
            return new Prospect(long.MinValue, lostUntil);
        var turn = Prospect.TurnOf(seen.Duration);
        // Who gave it back knows so before the others, of whom the newest may not be in the line yet.
        var reserved = successor is not null || seen.Own?.Holder == candidacy.Id ? turn : TimeSpan.Zero;
        var freeAt = seen.IsReleased ? seen.SeenAt + reserved.ToTicksOf(clock) : seen.EndsAt(clock);
        return new Prospect(freeAt, lostUntil, Math.Min(line.Ahead(_self, successor), MostAhead), turn / 5);
    }
}
