using System.Globalization;
using AspireElection.Timing;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>One version of the Lease that is a seat, read as this library's own where it is, else as that of another elector.</summary>
internal sealed class SeatView
{
    /// <summary>What electors of another make take where the Lease names no duration.</summary>
    private const int UsualSeconds = 15;

    /// <param name="lease">Null where there is none.</param>
    /// <param name="version">Which version of the Lease it is; of a missing one, that in which it was missing.</param>
    /// <param name="seenAt">When this process first saw this version, as a timestamp. Its lease counts from there.</param>
    public SeatView(V1Lease? lease, long version, long seenAt)
    {
        (Lease, Version, SeenAt) = (lease, version, seenAt);
        Record = TermRecord.Parse(lease?.Metadata.Annotations);
        var spec = lease?.Spec;
        var holder = spec?.HolderIdentity ?? string.Empty;
        Transitions = spec?.LeaseTransitions ?? 0;
        var isOwn = Record is { } record && record.Transitions == Transitions && (holder.Length == 0 || holder == record.Identity);
        IsHeld = holder.Length > 0 && !(isOwn && Record!.Released);
        // A holder that somebody took out by hand does not know of it, and may trust in its lease.
        IsReleased = lease is not null && !IsHeld && (!isOwn || Record!.Released);
        Duration = isOwn ? Record!.Lease : TimeSpan.FromSeconds(spec?.LeaseDurationSeconds ?? UsualSeconds);
        (Token, First) = isOwn ? (Record!.Token, Record.First) : lease is null ? (0, 0) : OfForeign(lease);
        if (isOwn)
            Own = Record;
        if (IsHeld)
        {
            Leader = Own is { } own
                ? new Leader(own.Holder.NodeId, own.Holder.Incarnation, own.Address, own.Token, own.Since)
                : new Leader(holder, string.Empty, null, Token, Utc(spec!.AcquireTime) ?? DateTimeOffset.UnixEpoch);
        }
    }

    public V1Lease? Lease { get; }

    public long Version { get; }

    public long SeenAt { get; }

    /// <summary>Who holds the seat, or did not renew it; null when it is free.</summary>
    public Leader? Leader { get; }

    public bool IsHeld { get; }

    /// <summary>It is free because its last holder gave it back.</summary>
    public bool IsReleased { get; }

    /// <summary>For how long a silent holder keeps it.</summary>
    public TimeSpan Duration { get; }

    /// <summary>How often the holder changed.</summary>
    public int Transitions { get; }

    /// <summary>The token of the last term. That of another elector has none: it is given the one that a term of its time would have.</summary>
    public long Token { get; }

    /// <summary>The first token since the Lease was made.</summary>
    public long First { get; }

    /// <summary>The last term, where it is one of this library's.</summary>
    public TermRecord? Own { get; }

    private TermRecord? Record { get; }

    /// <summary>When its holder renewed it, by the server's time.</summary>
    public DateTimeOffset? RenewedAt => Utc(Lease?.Spec?.RenewTime);

    /// <summary>Until when a silent holder keeps it.</summary>
    public long EndsAt(TimeProvider clock) => SeenAt + Duration.ToTicksOf(clock);

    public Sighting ToSighting(TimeProvider clock) => IsHeld ? new Sighting(Leader, EndsAt(clock)) : new Sighting(null, SeenAt, IsReleased);

    public bool IsHeldBy(CandidateId id) => IsHeld && Own?.Holder == id;

    public bool IsHeldUnder(Term term) => IsHeldBy(term.Candidate) && Own!.Token == term.Token;

    /// <summary>Versions are numbers that grow, for as long as the server keeps its data.</summary>
    public static long Number(string? version) => long.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>Every node works out the same numbers, and the next term of this library's comes after them.</summary>
    private (long Token, long First) OfForeign(V1Lease lease)
    {
        var made = Microseconds(lease.Metadata.CreationTimestamp);
        var terms = Math.Max(1, Transitions - (Record?.Transitions ?? 0));
        var token = FencingToken.Next((Record?.Token ?? 0) + terms - 1, 0, Math.Max(made, Microseconds(lease.Spec?.AcquireTime)));
        return (token, Record?.First ?? Math.Max(1, made));
    }

    private static long Microseconds(DateTime? time) => Utc(time) is { } utc ? (utc - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond : 0;

    private static DateTimeOffset? Utc(DateTime? time) => time is { } value ? new DateTimeOffset(value.ToUniversalTime(), TimeSpan.Zero) : null;
}
