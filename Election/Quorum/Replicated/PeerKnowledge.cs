using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum.Replicated;

/// <summary>What a peer knows of the ledger while it does not lead.</summary>
/// <param name="LastTerm">Term of the last entry of its log.</param>
/// <param name="LastIndex">Its index.</param>
/// <param name="Eligible">Who may vote, by its log.</param>
/// <param name="Result">The answer to the query; null where it does not know whether its last entries are committed.</param>
internal sealed record PeerKnowledge(long LastTerm, long LastIndex, IReadOnlyList<string> Eligible, byte[]? Result)
{
    /// <summary>For people, where nothing is <see cref="Certain"/>.</summary>
    public const string Uncertain = "quorum: nobody leads, and whether the last write is stored by a majority is not known until somebody does";

    /// <summary>
    /// Of a majority the log that goes farthest holds all that was ever committed: as with a vote. If its peer knows that all
    /// of it is committed, that is the state; else nobody can tell before the next leader, and null is the answer.
    /// </summary>
    public static byte[]? Certain(IReadOnlyDictionary<string, PeerKnowledge> known)
    {
        // Logs with the same last entry are identical, so one peer that knows it to be committed is enough.
        var farthest = known.Values.MaxBy(k => (k.LastTerm, k.LastIndex, k.Result is not null))!;
        return farthest.Eligible.Count(known.ContainsKey) > farthest.Eligible.Count / 2 ? farthest.Result : null;
    }

    public static PeerKnowledge? Parse(ReadOnlyMemory<byte> bytes) => Bytes.TryRead(bytes, r => new PeerKnowledge(
        r.ReadInt64(), r.ReadInt64(), r.ReadList(r.ReadString), r.ReadOptionalBlock()));

    public byte[] ToBytes() => Bytes.Write(w =>
    {
        w.Write(LastTerm);
        w.Write(LastIndex);
        w.WriteList(Eligible, w.Write);
        w.WriteOptionalBlock(Result);
    });
}
