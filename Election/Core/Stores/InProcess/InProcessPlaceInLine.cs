using AspireElection.Timing;

namespace AspireElection.Stores.InProcess;

/// <summary>
/// A candidate's entry in the in-process queue. The lease wakes the candidate when it is reserved for it.
/// </summary>
internal sealed class InProcessPlaceInLine(Seat seat, TimeProvider clock, Candidacy candidacy, long arrival) : IPlaceInLine
{
    /// <summary>Orders entries by rank, and entries of the same candidate by arrival.</summary>
    public static IComparer<InProcessPlaceInLine> ByRank { get; } = Comparer<InProcessPlaceInLine>.Create(static (one, other) =>
    {
        var order = Rank.Compare(one.Candidacy.Priority, one.Candidacy.Id, other.Candidacy.Priority, other.Candidacy.Id);
        return order != 0 ? order : one.Arrival.CompareTo(other.Arrival);
    });

    public Candidacy Candidacy => candidacy;

    public Wake Wake { get; } = new(clock, candidacy.LeaseDuration);

    private long Arrival => arrival;

    public ValueTask EnterAsync(CancellationToken cancellationToken) => ValueTask.CompletedTask;

    public ValueTask<Prospect> LookAsync(CancellationToken cancellationToken) =>
        new(seat.LineUp(this) ? Prospect.Now : Prospect.NotYet(clock.After(candidacy.LeaseDuration)));

    public ValueTask<Grant?> TakeAsync(CancellationToken cancellationToken) => new(seat.Take(this));

    public ValueTask LeaveAsync(WaitEnd end)
    {
        seat.Leave(this);
        return ValueTask.CompletedTask;
    }
}
