namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>This peer's view of which peers have a waiting candidacy.</summary>
internal sealed class WaitingPeers(string self)
{
    private readonly Dictionary<string, WaitingPeer?> _known = [];

    public void Update(string peer, int? priority, string name) =>
        _known[peer] = priority is null ? null : new WaitingPeer(peer, priority.Value) { Name = name };

    /// <summary>Adopts the leader's wait queue for every peer except the leader and this one.</summary>
    public void UpdateFromLeader(IReadOnlyList<WaitingPeer> queue, IEnumerable<string> peers, string leader)
    {
        foreach (var peer in peers)
        {
            if (peer != self && peer != leader)
                _known[peer] = null;
        }

        foreach (var waiting in queue)
        {
            if (waiting.Id != self && waiting.Id != leader)
                _known[waiting.Id] = waiting;
        }
    }

    /// <summary>
    /// Returns the number of peers ranked ahead of this one. A peer whose state is unknown is assumed to be waiting
    /// with the default priority.
    /// </summary>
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
        var queue = new List<WaitingPeer>();
        foreach (var peer in eligible)
        {
            if (peer == self && own is not null)
                queue.Add(new WaitingPeer(self, own.Priority) { Name = own.Name });
            else if (peer != self && _known.GetValueOrDefault(peer) is { } other)
                queue.Add(other);
        }

        queue.Sort(static (a, b) => IsBetter(a, b) ? -1 : 1);
        return queue;
    }

    private static bool IsBetter(WaitingPeer one, WaitingPeer other) =>
        (Rank.Compare(one.Priority, one.Name, other.Priority, other.Name)
            ?? string.CompareOrdinal(one.Id, other.Id)) < 0;
}
