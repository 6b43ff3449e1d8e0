using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum.StateMachine;

/// <summary>A change of the ledger that the leader proposes. Its term is that of its Raft log entry.</summary>
/// <param name="Key">The key of the value, or the name of the ledger log.</param>
/// <param name="Text">The value to write, or the entry to append.</param>
/// <param name="Keep">For an append, how many entries to retain; null for a write.</param>
internal sealed record LedgerCommand(string Key, string Text, int? Keep)
{
    private const int WriteMarker = -1;
    private const int DeletionMarker = -2;

    public bool IsDeletion { get; init; }

    public static LedgerCommand Delete(string key) => new(key, string.Empty, null) { IsDeletion = true };

    public static LedgerCommand? Parse(byte[] bytes) => Bytes.TryRead(bytes, Read);

    public static LedgerCommand Read(BinaryReader reader)
    {
        var key = reader.ReadString();
        var text = reader.ReadString();
        var keep = reader.ReadInt32();
        return new(key, text, keep >= 0 ? keep : null) { IsDeletion = keep == DeletionMarker };
    }

    public byte[] ToBytes() => Bytes.Write(Write);

    public void Write(BinaryWriter writer)
    {
        writer.Write(Key);
        writer.Write(Text);
        writer.Write(Keep ?? (IsDeletion ? DeletionMarker : WriteMarker));
    }
}
