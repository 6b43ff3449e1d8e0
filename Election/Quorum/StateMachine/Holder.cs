using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum.StateMachine;

/// <summary>The lease holder, stored as the data of a term's first log entry.</summary>
/// <param name="Id">The candidate's id.</param>
/// <param name="Address">The candidate's advertised address, or null.</param>
/// <param name="Since">When the candidate started to campaign, by its own wall clock. For display only.</param>
internal sealed record Holder(CandidateId Id, string? Address, DateTimeOffset Since)
{
    public static Holder From(Candidacy candidacy, DateTimeOffset now) => new(candidacy.Id, candidacy.Address, now);

    public static Holder? Parse(ReadOnlyMemory<byte> bytes) => Bytes.TryRead(bytes, Read);

    public static Holder Read(BinaryReader reader) => new(
        reader.ReadCandidate(), reader.ReadOptional(), new DateTimeOffset(reader.ReadInt64(), TimeSpan.Zero));

    public byte[] ToBytes() => Bytes.Write(Write);

    public void Write(BinaryWriter writer)
    {
        writer.Write(Id);
        writer.WriteOptional(Address);
        writer.Write(Since.UtcTicks);
    }

    public Leader ToLeader(long term) => new(Id.NodeId, Id.Incarnation, Address, term, Since);
}
