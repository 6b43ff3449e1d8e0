using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Stores.Quorum.Wire;

/// <summary>
/// Serializes Raft messages. Sender and receiver are not serialized; they come from the authenticated connection.
/// </summary>
/// <remarks>
/// Do not add or remove fields: peers running other releases would drop the message without logging anything.
/// </remarks>
internal static class RaftMessages
{
    private enum Kind : byte
    {
        PreVoteRequest = 1,
        PreVoteResponse,
        VoteRequest,
        VoteResponse,
        AppendEntries,
        AppendEntriesResponse,
        InstallSnapshot,
        TimeoutNow,
        LeaseReleased,
        CandidacyChanged,
    }

    public static void Write(this BinaryWriter writer, RaftMessage message)
    {
        writer.Write((byte)KindOf(message));
        writer.Write(message.Term);
        writer.Write(message.BidPriority is not null);
        writer.Write(message.BidPriority ?? 0);
        writer.Write(message.BidName);
        switch (message)
        {
            case PreVoteRequest m:
                writer.Write(m.Campaign);
                writer.Write(m.LastIndex);
                writer.Write(m.LastTerm);
                break;
            case PreVoteResponse m:
                writer.Write(m.Campaign);
                writer.Write(m.Granted);
                break;
            case VoteRequest m:
                writer.Write(m.LastIndex);
                writer.Write(m.LastTerm);
                writer.Write(m.ReleasedTerm);
                break;
            case VoteResponse m:
                writer.Write(m.Granted);
                break;
            case AppendEntries m:
                WriteAppend(writer, m);
                break;
            case AppendEntriesResponse m:
                writer.Write(m.Matched);
                writer.Write(m.Match);
                writer.Write(m.Previous);
                writer.Write(m.Hint);
                writer.Write(m.Round);
                break;
            case InstallSnapshot m:
                writer.Write(m.Snapshot);
                break;
        }
    }

    public static RaftMessage? ReadMessage(this BinaryReader reader, string from, string to)
    {
        var kind = (Kind)reader.ReadByte();
        var term = reader.ReadInt64();
        var hasBid = reader.ReadBoolean();
        var priority = reader.ReadInt32();
        var name = reader.ReadString();
        RaftMessage? message = kind switch
        {
            Kind.PreVoteRequest =>
                new PreVoteRequest(from, to, term, reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64()),
            Kind.PreVoteResponse => new PreVoteResponse(from, to, term, reader.ReadInt64(), reader.ReadBoolean()),
            Kind.VoteRequest =>
                new VoteRequest(from, to, term, reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64()),
            Kind.VoteResponse => new VoteResponse(from, to, term, reader.ReadBoolean()),
            Kind.AppendEntries => ReadAppend(reader, from, to, term),
            Kind.AppendEntriesResponse => new AppendEntriesResponse(
                from, to, term, reader.ReadBoolean(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64(),
                reader.ReadInt64()),
            Kind.InstallSnapshot => new InstallSnapshot(from, to, term, reader.ReadSnapshot()),
            Kind.TimeoutNow => new TimeoutNow(from, to, term),
            Kind.LeaseReleased => new LeaseReleased(from, to, term),
            Kind.CandidacyChanged => new CandidacyChanged(from, to, term),
            _ => null,
        };
        if (message is null)
            return null;
        return message with { BidPriority = hasBid ? priority : null, BidName = name };
    }

    private static Kind KindOf(RaftMessage message) => message switch
    {
        PreVoteRequest => Kind.PreVoteRequest,
        PreVoteResponse => Kind.PreVoteResponse,
        VoteRequest => Kind.VoteRequest,
        VoteResponse => Kind.VoteResponse,
        AppendEntries => Kind.AppendEntries,
        AppendEntriesResponse => Kind.AppendEntriesResponse,
        InstallSnapshot => Kind.InstallSnapshot,
        TimeoutNow => Kind.TimeoutNow,
        LeaseReleased => Kind.LeaseReleased,
        CandidacyChanged => Kind.CandidacyChanged,
    };

    private static void WriteAppend(BinaryWriter writer, AppendEntries message)
    {
        writer.Write(message.PrevIndex);
        writer.Write(message.PrevTerm);
        writer.WriteList(message.Entries, writer.Write);
        writer.Write(message.Commit);
        writer.Write(message.Round);
        writer.Write(message.LeaseDuration);
        writer.WriteList(message.WaitQueue, s =>
        {
            writer.Write(s.Id);
            writer.Write(s.Priority);
            writer.Write(s.Name);
        });
    }

    private static AppendEntries ReadAppend(BinaryReader reader, string from, string to, long term) => new(
        from,
        to,
        term,
        reader.ReadInt64(),
        reader.ReadInt64(),
        reader.ReadList(reader.ReadEntry),
        reader.ReadInt64(),
        reader.ReadInt64(),
        reader.ReadDuration(),
        reader.ReadList(() => new WaitingPeer(reader.ReadString(), reader.ReadInt32()) { Name = reader.ReadString() }));
}
