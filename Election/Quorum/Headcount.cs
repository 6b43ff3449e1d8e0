namespace AspireElection.Stores.Quorum;

/// <summary>Who has answered one question, and whether that is a majority of those that may vote. Who asks counts as one that has.</summary>
internal sealed class Headcount(string self, IReadOnlyCollection<string> voters)
{
    private readonly HashSet<string> _answered = [self];

    public IReadOnlyCollection<string> Voters { get; set; } = voters;

    public int Reached => Voters.Count(_answered.Contains);

    public bool IsMajority => Reached > Voters.Count / 2;

    public IEnumerable<string> Silent => Voters.Except(_answered).Order(StringComparer.Ordinal);

    /// <summary>For people, where it is none.</summary>
    public string NoMajority => $"quorum: no majority: {Reached} of {Voters.Count} peers reachable";

    public void Add(string peer) => _answered.Add(peer);
}
