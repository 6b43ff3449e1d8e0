namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>The type of a log entry. The numeric values are stored on disk and sent to peers.</summary>
internal enum EntryKind
{
    /// <summary>A command for the replicated state machine.</summary>
    Command = 0,

    /// <summary>The first entry of a term. Its data is the leader's <see cref="Bid.Holder"/>.</summary>
    Leader = 1,

    /// <summary>
    /// The leader of this log entry's term released the lease. An interim leader, which is elected only to update other
    /// peers' logs and never holds the lease, appends this as the first entry of its term. It has no data.
    /// </summary>
    Released = 2,

    /// <summary>
    /// Promotes the peer named by the log entry's data (UTF-8) to voter. Takes effect when appended, without waiting
    /// for the commit.
    /// </summary>
    Eligible = 3,
}

/// <summary>An entry of the replicated log. <paramref name="Index"/> starts at 1.</summary>
internal sealed record LogEntry(long Index, long Term, EntryKind Kind, byte[] Data);
