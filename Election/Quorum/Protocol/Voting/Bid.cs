namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// The Raft layer's view of the best candidacy waiting at this peer, on whose behalf the peer campaigns.
/// </summary>
/// <param name="Priority">
/// Higher is preferred; ties go to the lower <see cref="Name"/>, then to the lower peer id, compared ordinally.
/// </param>
/// <param name="LeaseDuration">The lease duration of the term that the candidacy would win.</param>
/// <param name="Holder">The data of the term's first log entry, which identifies the lease holder.</param>
internal sealed record Bid(int Priority, TimeSpan LeaseDuration, byte[] Holder)
{
    /// <summary>The id of the campaigning node, which is usually the peer id.</summary>
    public string Name { get; init; } = string.Empty;

    /// <summary>The lower bound of the new term, which keeps fencing tokens increasing even after data loss.</summary>
    public long MinTerm { get; init; }
}
