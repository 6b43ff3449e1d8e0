namespace AspireElection.Stores.Quorum;

/// <summary>
/// Tracks which peers responded to one request and whether they form a majority of the voters. The requesting peer
/// counts as having responded.
/// </summary>
internal sealed class Headcount(string self, IReadOnlyCollection<string> voters)
{
    private readonly HashSet<string> _answered = [self];

    public IReadOnlyCollection<string> Voters { get; set; } = voters;

    public int Reached => Voters.Count(_answered.Contains);

    public bool IsMajority => Reached > Voters.Count / 2;

    public IEnumerable<string> Silent => Voters.Except(_answered).Order(StringComparer.Ordinal);

    /// <summary>The error message to use when there is no majority.</summary>
    public string NoMajority => $"quorum: no majority: {Reached} of {Voters.Count} peers reachable";

    public void Add(string peer) => _answered.Add(peer);
}
