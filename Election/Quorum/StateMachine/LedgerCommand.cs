using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum.StateMachine;

/// <summary>A ledger write or append that the leader proposes. Its term is that of its Raft log entry.</summary>
/// <param name="Key">The key of the value, or the name of the ledger log.</param>
/// <param name="Text">The value to write, or the entry to append.</param>
/// <param name="Keep">For an append, how many entries to retain; null for a write.</param>
internal sealed record LedgerCommand(string Key, string Text, int? Keep)
{
    public static LedgerCommand? Parse(byte[] bytes) => Bytes.TryRead(bytes, Read);

    public static LedgerCommand Read(BinaryReader reader) =>
        new(reader.ReadString(), reader.ReadString(), reader.ReadInt32() is >= 0 and var keep ? keep : null);

    public byte[] ToBytes() => Bytes.Write(Write);

    public void Write(BinaryWriter writer)
    {
        writer.Write(Key);
        writer.Write(Text);
        writer.Write(Keep ?? -1);
    }
}
