namespace AspireElection.Stores.Quorum;

/// <summary>
/// Tracks which peers responded to one request and whether they form a majority of the voters. The requesting peer
/// counts as having responded.
/// </summary>
internal sealed class QuorumTally(string self, IReadOnlyCollection<string> voters)
{
    private readonly HashSet<string> _responded = [self];

    public IReadOnlyCollection<string> Voters { get; set; } = voters;

    public int Reached => Voters.Count(_responded.Contains);

    public bool IsMajority => Reached > Voters.Count / 2;

    public IEnumerable<string> Unresponsive => Voters.Except(_responded).Order(StringComparer.Ordinal);

    /// <summary>The error message to use when there is no majority.</summary>
    public string NoMajorityMessage => $"quorum: no majority: {Reached} of {Voters.Count} peers reachable";

    public void Add(string peer) => _responded.Add(peer);
}
