namespace AspireElection.Stores.Kubernetes;

/// <summary>A candidate that is waiting in the queue.</summary>
internal sealed record Waiter(CandidateId Id, int Priority) : IComparable<Waiter>
{
    /// <summary>Orders waiters so that the next leader sorts first.</summary>
    public int CompareTo(Waiter? other) => other is null ? -1 : Rank.Compare(Priority, Id, other.Priority, other.Id);
}
