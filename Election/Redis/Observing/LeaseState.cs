using System.Globalization;

namespace AspireElection.Stores.Redis;

internal enum LeaseStatus
{
    Free,
    Reserved,
    Held,
}

/// <summary>
/// The state of a lease in script results and published messages, as produced by <c>state()</c> in <c>Lease.lua</c>.
/// </summary>
/// <param name="Status">Whether the lease is free, reserved for a successor, or held.</param>
/// <param name="Remaining">The time until the lease or reservation expires; zero if the lease is free.</param>
/// <param name="Token">The fencing token of the current or last term; 0 if there has been none.</param>
/// <param name="Holder">The holder or the designated successor, as <c>node#incarnation</c>.</param>
/// <param name="Address">The last leader's address, or null.</param>
/// <param name="Since">When the last term was granted, by the server's clock.</param>
/// <param name="LeaseDuration">The lease duration of the last term; zero if there has been none.</param>
/// <param name="ReleasedToken">The fencing token of the last term that was released.</param>
/// <param name="Sequence">The sequence number of the last pub/sub message about the lease.</param>
/// <param name="QueueLength">The number of candidates in the queue.</param>
/// <param name="QueueHead">The first few candidates in the queue.</param>
internal sealed record LeaseState(
    LeaseStatus Status,
    TimeSpan Remaining,
    long Token,
    string Holder,
    string? Address,
    DateTimeOffset Since,
    TimeSpan LeaseDuration,
    long ReleasedToken,
    long Sequence,
    int QueueLength,
    string[] QueueHead)
{
    private const int FixedFields = 10;

    /// <summary>Whether the last term is known to have been released rather than lost.</summary>
    public bool WasReleased => Token > 0 && ReleasedToken == Token;

    /// <param name="fields">The fields of a script result or a pub/sub message.</param>
    /// <param name="last">
    /// The previous lease state, whose strings are reused if they are unchanged. A renewal changes only the expiry, and
    /// 10,000 elections receive 3,000 renewals per second.
    /// </param>
    public static LeaseState Parse(string[] fields, LeaseState? last = null)
    {
        return new LeaseState(
            fields[0] switch { "held" => LeaseStatus.Held, "reserved" => LeaseStatus.Reserved, _ => LeaseStatus.Free },
            TimeSpan.FromMilliseconds(Math.Max(0, ParseInt64(fields[1]))),
            ParseInt64(fields[2]),
            Reuse(fields[3], last?.Holder),
            fields[4].Length == 0 ? null : Reuse(fields[4], last?.Address),
            DateTimeOffset.FromUnixTimeMilliseconds(ParseInt64(fields[5])),
            TimeSpan.FromMilliseconds(ParseInt64(fields[6])),
            ParseInt64(fields[7]),
            ParseInt64(fields[8]),
            (int)ParseInt64(fields[9]),
            fields.Length == FixedFields ? [] : fields[FixedFields..]);
    }

    /// <summary>
    /// Parses a published lease state. Returns null if the message has another format, since any client can publish on
    /// the channel.
    /// </summary>
    public static LeaseState? FromMessage(string? message, LeaseState? last) =>
        message?.Split('\n') is { Length: >= FixedFields } fields ? Parse(fields, last) : null;

    /// <summary>
    /// Returns how many waiters try before <paramref name="candidate"/>. Candidates that are not in the head of the
    /// queue are spread out behind their last known rank. With equal ranks, they would stampede if the first waiters
    /// are dead.
    /// </summary>
    public int RankOf(string candidate, int lastKnownRank)
    {
        var rank = Array.IndexOf(QueueHead, candidate);
        if (rank >= 0)
            return rank;
        var before = Math.Max(QueueHead.Length, lastKnownRank);
        var behind = (uint)Math.Max(1, QueueLength - before);
        // The runtime's string hash differs between processes, which would make simulations impossible to replay.
        return before + (int)(candidate.Aggregate(0u, static (hash, character) => (hash * 31) + character) % behind);
    }

    public Sighting ToSighting(long endsAt)
    {
        if (Status != LeaseStatus.Held)
            return new Sighting(null, endsAt, WasReleased);
        var id = ParseCandidateId(Holder);
        return new Sighting(new Leader(id.NodeId, id.Incarnation, Address, Token, Since), endsAt);
    }

    /// <summary>Parses <c>node#incarnation</c>. A node ID cannot contain <c>#</c>, but an incarnation can.</summary>
    public static CandidateId ParseCandidateId(string name)
    {
        var end = name.IndexOf('#', StringComparison.Ordinal);
        return end < 0 ? new CandidateId(name, string.Empty) : new CandidateId(name[..end], name[(end + 1)..]);
    }

    /// <summary>Rounds a lease duration up to the whole milliseconds that the server uses.</summary>
    public static long ToMilliseconds(TimeSpan leaseDuration) => (long)Math.Ceiling(leaseDuration.TotalMilliseconds);

    private static string Reuse(string text, string? last) => text == last ? last : text;

    private static long ParseInt64(string field) =>
        long.TryParse(field, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
