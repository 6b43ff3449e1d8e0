namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>What this peer campaigns with: the best candidacy that waits at it, as the protocol sees it.</summary>
/// <param name="Priority">Higher is preferred; ties go to the lower <see cref="Name"/>, then to the lower peer id, compared ordinally.</param>
/// <param name="Lease">Of the term that it would win.</param>
/// <param name="Holder">Data of the term's first entry: who holds the seat.</param>
internal sealed record Bid(int Priority, TimeSpan Lease, byte[] Holder)
{
    /// <summary>Of the node that stands; usually the peer's id.</summary>
    public string Name { get; init; } = string.Empty;

    /// <summary>The new term is no lower than this: tokens grow over lost data as well.</summary>
    public long AtLeast { get; init; }
}
