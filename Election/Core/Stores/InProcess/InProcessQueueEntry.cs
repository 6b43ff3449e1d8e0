using AspireElection.Timing;

namespace AspireElection.Stores.InProcess;

/// <summary>
/// A candidate's entry in the in-process queue. The lease wakes the candidate when it is reserved for it.
/// </summary>
internal sealed class InProcessQueueEntry(InProcessLease lease, TimeProvider clock, Candidacy candidacy, long arrival)
    : IQueueEntry
{
    /// <summary>Orders entries by rank, and entries of the same candidate by arrival.</summary>
    public static IComparer<InProcessQueueEntry> ByRank { get; } = Comparer<InProcessQueueEntry>
        .Create(static (one, other) =>
        {
            var order =
                Rank.Compare(one.Candidacy.Priority, one.Candidacy.Id, other.Candidacy.Priority, other.Candidacy.Id);
            return order != 0 ? order : one.Arrival.CompareTo(other.Arrival);
        });

    public Candidacy Candidacy => candidacy;

    public WakeSignal Wake { get; } = new(clock, candidacy.LeaseDuration);

    private long Arrival => arrival;

    public ValueTask EnterAsync(CancellationToken cancellationToken) => ValueTask.CompletedTask;

    public ValueTask<AcquireWindow> GetAcquireWindowAsync(CancellationToken cancellationToken) =>
        new(lease.Enqueue(this) ? AcquireWindow.Now : AcquireWindow.NotYet(clock.After(candidacy.LeaseDuration)));

    public ValueTask<Grant?> TryAcquireAsync(CancellationToken cancellationToken) => new(lease.TryAcquire(this));

    public ValueTask LeaveAsync(WaitOutcome outcome)
    {
        lease.Leave(this);
        return ValueTask.CompletedTask;
    }
}
