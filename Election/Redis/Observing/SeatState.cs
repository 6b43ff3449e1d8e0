using System.Globalization;

namespace AspireElection.Stores.Redis;

internal enum SeatKind
{
    Free,
    Reserved,
    Held,
}

/// <summary>
/// The state of a lease in script results and published messages, as produced by <c>state()</c> in <c>Lease.lua</c>.
/// </summary>
/// <param name="Kind">Whether the lease is free, reserved for a successor, or held.</param>
/// <param name="Left">The time until the lease or reservation expires; zero if the lease is free.</param>
/// <param name="Token">The token of the current or last term; 0 if there has been none.</param>
/// <param name="Holder">The holder or the designated successor, as <c>node#incarnation</c>.</param>
/// <param name="Address">The last leader's address, or null.</param>
/// <param name="Since">When the last term was granted, by the server's clock.</param>
/// <param name="Lease">The lease duration of the last term; zero if there has been none.</param>
/// <param name="Released">The token of the last term that was released.</param>
/// <param name="Number">The sequence number of the last message.</param>
/// <param name="Waiting">The number of candidates in the queue.</param>
/// <param name="Line">The first few candidates in the queue.</param>
internal sealed record SeatState(
    SeatKind Kind,
    TimeSpan Left,
    long Token,
    string Holder,
    string? Address,
    DateTimeOffset Since,
    TimeSpan Lease,
    long Released,
    long Number,
    int Waiting,
    string[] Line)
{
    private const int FixedFields = 10;

    /// <summary>Whether the last term is known to have been released rather than lost.</summary>
    public bool WasReleased => Token > 0 && Released == Token;

    /// <param name="fields">The fields of a script result or a message.</param>
    /// <param name="last">
    /// The previous state, whose strings are reused if they are unchanged. A renewal changes only the expiry, and
    /// 10,000 elections receive 3,000 renewals per second.
    /// </param>
    public static SeatState Parse(string[] fields, SeatState? last = null)
    {
        return new SeatState(
            fields[0] switch { "held" => SeatKind.Held, "reserved" => SeatKind.Reserved, _ => SeatKind.Free },
            TimeSpan.FromMilliseconds(Math.Max(0, Whole(fields[1]))),
            Whole(fields[2]),
            Kept(fields[3], last?.Holder),
            fields[4].Length == 0 ? null : Kept(fields[4], last?.Address),
            DateTimeOffset.FromUnixTimeMilliseconds(Whole(fields[5])),
            TimeSpan.FromMilliseconds(Whole(fields[6])),
            Whole(fields[7]),
            Whole(fields[8]),
            (int)Whole(fields[9]),
            fields.Length == FixedFields ? [] : fields[FixedFields..]);
    }

    /// <summary>Returns null if the message is not from this store. Any client can publish on the channel.</summary>
    public static SeatState? FromMessage(string? message, SeatState? last) =>
        message?.Split('\n') is { Length: >= FixedFields } fields ? Parse(fields, last) : null;

    /// <summary>
    /// Returns how many waiters try before <paramref name="candidate"/>. Candidates that are not in the head of the
    /// queue are spread out behind their last known rank. With equal ranks, they would stampede if the first waiters
    /// are dead.
    /// </summary>
    public int RankOf(string candidate, int whenAsked)
    {
        var rank = Array.IndexOf(Line, candidate);
        if (rank >= 0)
            return rank;
        var before = Math.Max(Line.Length, whenAsked);
        var behind = (uint)Math.Max(1, Waiting - before);
        // The runtime's string hash differs between processes, which would make simulations impossible to replay.
        return before + (int)(candidate.Aggregate(0u, static (hash, letter) => (hash * 31) + letter) % behind);
    }

    public Sighting ToSighting(long endsAt)
    {
        if (Kind != SeatKind.Held)
            return new Sighting(null, endsAt, WasReleased);
        var id = Candidate(Holder);
        return new Sighting(new Leader(id.NodeId, id.Incarnation, Address, Token, Since), endsAt);
    }

    /// <summary>Parses <c>node#incarnation</c>. A node ID cannot contain <c>#</c>, but an incarnation can.</summary>
    public static CandidateId Candidate(string name)
    {
        var end = name.IndexOf('#', StringComparison.Ordinal);
        return end < 0 ? new CandidateId(name, string.Empty) : new CandidateId(name[..end], name[(end + 1)..]);
    }

    /// <summary>Rounds a lease duration up to the whole milliseconds that the server uses.</summary>
    public static long Milliseconds(TimeSpan lease) => (long)Math.Ceiling(lease.TotalMilliseconds);

    private static string Kept(string text, string? last) => text == last ? last : text;

    private static long Whole(string field) =>
        long.TryParse(field, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
