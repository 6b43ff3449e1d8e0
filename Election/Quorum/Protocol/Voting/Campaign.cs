namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>Tallies the votes of one campaign. Only voters count, each once.</summary>
internal sealed class Campaign(long number, IReadOnlyCollection<string> eligible)
{
    private readonly HashSet<string> _granted = [];
    private readonly HashSet<string> _responded = [];

    public long Number => number;

    /// <summary>The number of voters that responded, including the candidate itself.</summary>
    public int ResponseCount => _responded.Count;

    /// <summary>
    /// Records a voter's response. Returns true if it grants the vote and a majority has now done so.
    /// </summary>
    public bool RecordVote(string from, bool granted)
    {
        if (!eligible.Contains(from))
            return false;
        _responded.Add(from);
        if (granted)
            _granted.Add(from);
        return granted && _granted.Count > eligible.Count / 2;
    }
}
