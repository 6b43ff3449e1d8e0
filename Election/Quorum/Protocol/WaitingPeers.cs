namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>For which peers a candidacy waits, as far as this peer was told.</summary>
internal sealed class WaitingPeers(string self)
{
    private readonly Dictionary<string, WaitingPeer?> _known = [];

    public void Heard(string peer, int? priority, string name) =>
        _known[peer] = priority is null ? null : new WaitingPeer(peer, priority.Value) { Name = name };

    /// <summary>The leader's list says of everybody but the leader and oneself whether they wait.</summary>
    public void Told(IReadOnlyList<WaitingPeer> line, IEnumerable<string> peers, string leader)
    {
        foreach (var peer in peers)
        {
            if (peer != self && peer != leader)
                _known[peer] = null;
        }

        foreach (var waiting in line)
        {
            if (waiting.Id != self && waiting.Id != leader)
                _known[waiting.Id] = waiting;
        }
    }

    /// <summary>How many go before this peer. Of whom nothing is known yet is taken to wait with the usual priority.</summary>
    public int RankOf(Bid own, IReadOnlyCollection<string> eligible)
    {
        var me = new WaitingPeer(self, own.Priority) { Name = own.Name };
        var rank = 0;
        foreach (var peer in eligible)
        {
            var other = _known.TryGetValue(peer, out var known) ? known : new WaitingPeer(peer, 0) { Name = peer };
            if (peer != self && other is not null && IsBetter(other, me))
                rank++;
        }

        return rank;
    }

    public IReadOnlyList<WaitingPeer> InOrder(Bid? own, IReadOnlyCollection<string> eligible)
    {
        var line = new List<WaitingPeer>();
        foreach (var peer in eligible)
        {
            if (peer == self && own is not null)
                line.Add(new WaitingPeer(self, own.Priority) { Name = own.Name });
            else if (peer != self && _known.GetValueOrDefault(peer) is { } other)
                line.Add(other);
        }

        line.Sort(static (a, b) => IsBetter(a, b) ? -1 : 1);
        return line;
    }

    private static bool IsBetter(WaitingPeer one, WaitingPeer other) =>
        (Rank.Compare(one.Priority, one.Name, other.Priority, other.Name) ?? string.CompareOrdinal(one.Id, other.Id)) < 0;
}
