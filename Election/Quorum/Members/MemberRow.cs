using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum;

/// <summary>A member's latest heartbeat, or a tombstone if it has left.</summary>
/// <param name="Member">The member as it reported itself, with times from its own peer's clock.</param>
/// <param name="IsTombstone">Whether the member left or was removed. A later heartbeat adds it again.</param>
internal sealed record MemberRow(Member Member, bool IsTombstone)
{
    public void Write(BinaryWriter writer)
    {
        writer.Write(Member.Id);
        writer.Write((byte)Member.Role);
        writer.Write(Member.Priority);
        writer.WriteOptional(Member.Address);
        writer.Write(Member.Term);
        writer.Write(Member.Joined.UtcTicks);
        writer.Write(Member.LastHeartbeat.UtcTicks);
        writer.Write(IsTombstone);
    }

    public static MemberRow Read(BinaryReader reader, string election) => new(
        new Member(
            election,
            reader.ReadCandidate(),
            (Role)reader.ReadByte(),
            reader.ReadInt32(),
            reader.ReadOptional(),
            reader.ReadInt64(),
            new DateTimeOffset(reader.ReadInt64(), TimeSpan.Zero),
            new DateTimeOffset(reader.ReadInt64(), TimeSpan.Zero)),
        reader.ReadBoolean());
}
