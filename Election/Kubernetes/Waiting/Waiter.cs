namespace AspireElection.Stores.Kubernetes;

/// <summary>A candidate in line.</summary>
internal sealed record Waiter(CandidateId Id, int Priority) : IComparable<Waiter>
{
    /// <summary>Who is next comes first.</summary>
    public int CompareTo(Waiter? other) => other is null ? -1 : Rank.Compare(Priority, Id, other.Priority, other.Id);
}
