using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Stores.Quorum.Wire;

/// <summary>A message on a peer connection. Its first byte identifies the type.</summary>
internal closed record PeerMessage
{
    private enum Kind : byte
    {
        Raft = 1,
        Request,
        Response,
    }

    /// <summary>Parses a message. Returns null if it is malformed or of an unknown type.</summary>
    public static PeerMessage? Parse(ReadOnlyMemory<byte> bytes, string from, string to) =>
        Bytes.TryRead<PeerMessage>(bytes, r => (Kind)r.ReadByte() switch
        {
            Kind.Raft when (r.ReadString(), r.ReadMessage(from, to)) is (var election, { } message) =>
                new Raft(election, message),
            Kind.Request => new Request(r.ReadString(), r.ReadInt64(), (RequestKind)r.ReadByte(), r.ReadBlock()),
            Kind.Response => new Response(r.ReadInt64(), r.ReadOptionalBlock()),
            _ => null,
        });

    public byte[] ToBytes() => Bytes.Write(Write);

    protected abstract void Write(BinaryWriter writer);

    /// <summary>A Raft protocol message.</summary>
    public sealed record Raft(string Election, RaftMessage Message) : PeerMessage
    {
        protected override void Write(BinaryWriter writer)
        {
            writer.Write((byte)Kind.Raft);
            writer.Write(Election);
            writer.Write(Message);
        }
    }

    /// <summary>A request outside the Raft protocol.</summary>
    public sealed record Request(string Election, long Number, RequestKind RequestKind, byte[] Body) : PeerMessage
    {
        protected override void Write(BinaryWriter writer)
        {
            writer.Write((byte)Kind.Request);
            writer.Write(Election);
            writer.Write(Number);
            writer.Write((byte)RequestKind);
            writer.WriteBlock(Body);
        }
    }

    /// <summary>
    /// The response to the request with the same number. The body is null if the peer could not serve it.
    /// </summary>
    public sealed record Response(long Number, byte[]? Body) : PeerMessage
    {
        protected override void Write(BinaryWriter writer)
        {
            writer.Write((byte)Kind.Response);
            writer.Write(Number);
            writer.WriteOptionalBlock(Body);
        }
    }
}
