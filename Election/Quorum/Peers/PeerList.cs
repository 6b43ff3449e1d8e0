using System.Security.Cryptography;
using System.Text;

namespace AspireElection.Stores.Quorum;

/// <summary>The fixed list of peers in the cluster, including this one.</summary>
internal sealed class PeerList
{
    public PeerList(string self, IReadOnlyDictionary<string, Uri> peers, IReadOnlyCollection<string> initial)
    {
        Self = self;
        Others = peers.Where(p => p.Key != self).ToDictionary(p => p.Key, p => p.Value, StringComparer.Ordinal);
        All = [.. peers.Keys.Order(StringComparer.Ordinal)];
        Initial = initial.Count == 0 ? All : [.. initial.Order(StringComparer.Ordinal)];
        Fingerprint = SHA256.HashData(Encoding.UTF8.GetBytes($"{string.Join(',', All)};{string.Join(',', Initial)}"));
    }

    public string Self { get; }

    public IReadOnlyDictionary<string, Uri> Others { get; }

    /// <summary>All peer ids, including this peer's, in ordinal order.</summary>
    public IReadOnlyList<string> All { get; }

    /// <summary>The initial voters: the peers that may campaign and vote from the start.</summary>
    public IReadOnlyList<string> Initial { get; }

    /// <summary>
    /// A hash of the peer ids and the initial voters. Peers with different lists could form majorities that do not
    /// overlap. Addresses are excluded because a peer may be reachable in several ways.
    /// </summary>
    public byte[] Fingerprint { get; }
}
