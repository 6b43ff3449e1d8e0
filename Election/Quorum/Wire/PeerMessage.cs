using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Stores.Quorum.Wire;

/// <summary>A message on a peer connection. Its first byte identifies the type.</summary>
internal abstract record PeerMessage
{
    private enum Kind : byte
    {
        Said = 1,
        Asked,
        Answered,
    }

    /// <summary>Parses a message. Returns null if it is malformed or of an unknown type.</summary>
    public static PeerMessage? Parse(ReadOnlyMemory<byte> bytes, string from, string to) => Bytes.TryRead<PeerMessage>(bytes, r => (Kind)r.ReadByte() switch
    {
        Kind.Said when (r.ReadString(), r.ReadMessage(from, to)) is (var election, { } message) => new Said(election, message),
        Kind.Asked => new Asked(r.ReadString(), r.ReadInt64(), (Question)r.ReadByte(), r.ReadBlock()),
        Kind.Answered => new Answered(r.ReadInt64(), r.ReadOptionalBlock()),
        _ => null,
    });

    public byte[] ToBytes() => Bytes.Write(Write);

    protected abstract void Write(BinaryWriter writer);

    /// <summary>A Raft protocol message.</summary>
    public sealed record Said(string Election, RaftMessage Message) : PeerMessage
    {
        protected override void Write(BinaryWriter writer)
        {
            writer.Write((byte)Kind.Said);
            writer.Write(Election);
            writer.Write(Message);
        }
    }

    /// <summary>A request outside the Raft protocol.</summary>
    public sealed record Asked(string Election, long Number, Question Question, byte[] Body) : PeerMessage
    {
        protected override void Write(BinaryWriter writer)
        {
            writer.Write((byte)Kind.Asked);
            writer.Write(Election);
            writer.Write(Number);
            writer.Write((byte)Question);
            writer.WriteBlock(Body);
        }
    }

    /// <summary>
    /// The response to the request with the same number. The body is null if the peer could not serve it.
    /// </summary>
    public sealed record Answered(long Number, byte[]? Body) : PeerMessage
    {
        protected override void Write(BinaryWriter writer)
        {
            writer.Write((byte)Kind.Answered);
            writer.Write(Number);
            writer.WriteOptionalBlock(Body);
        }
    }
}
