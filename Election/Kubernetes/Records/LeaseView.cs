using System.Globalization;
using AspireElection.Timing;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>
/// One version of the leader Lease. It is interpreted by this library's term record if that is current, and otherwise
/// as the Lease of a foreign elector (another leader election implementation).
/// </summary>
internal sealed class LeaseView
{
    /// <summary>The lease duration that other leader election libraries assume if the Lease specifies none.</summary>
    private const int DefaultDurationSeconds = 15;

    /// <param name="lease">The Lease, or null if it does not exist.</param>
    /// <param name="version">The resource version of the Lease, or the version at which it was found missing.</param>
    /// <param name="seenAt">
    /// The timestamp at which this process first saw this version of the Lease. Expiry is measured from it.
    /// </param>
    public LeaseView(V1Lease? lease, long version, long seenAt)
    {
        (Lease, Version, SeenAt) = (lease, version, seenAt);
        Record = TermRecord.Parse(lease?.Metadata.Annotations);
        var spec = lease?.Spec;
        var holder = spec?.HolderIdentity ?? string.Empty;
        Transitions = spec?.LeaseTransitions ?? 0;
        var isOwn = Record is { } record && record.Transitions == Transitions &&
            (holder.Length == 0 || holder == record.Identity);
        IsHeld = holder.Length > 0 && !(isOwn && Record!.Released);
        // A holder that was removed manually does not know it and may still trust its lease, so that is not a release.
        IsReleased = lease is not null && !IsHeld && (!isOwn || Record!.Released);
        Duration = isOwn
            ? Record!.LeaseDuration
            : TimeSpan.FromSeconds(spec?.LeaseDurationSeconds ?? DefaultDurationSeconds);
        if (isOwn)
        {
            Token = Record!.Token;
            FirstToken = Record.First;
            OwnRecord = Record;
        }
        else if (lease is not null)
        {
            (Token, FirstToken) = DeriveForeignTokens(lease);
        }

        if (IsHeld)
        {
            Leader = OwnRecord is { } own
                ? new Leader(own.Holder.NodeId, own.Holder.Incarnation, own.Address, own.Token, own.Since)
                : new Leader(holder, string.Empty, null, Token, Utc(spec!.AcquireTime) ?? DateTimeOffset.UnixEpoch);
        }
    }

    public V1Lease? Lease { get; }

    public long Version { get; }

    public long SeenAt { get; }

    /// <summary>The holder, even if its lease has expired; null if the lease is free.</summary>
    public Leader? Leader { get; }

    public bool IsHeld { get; }

    /// <summary>Whether the lease is free because its last holder released it.</summary>
    public bool IsReleased { get; }

    /// <summary>How long the holder keeps the lease without renewing it.</summary>
    public TimeSpan Duration { get; }

    /// <summary>The number of times that the holder has changed.</summary>
    public int Transitions { get; }

    /// <summary>
    /// The fencing token of the last term. A term of another leader election library has none, so one is derived from
    /// its acquire time.
    /// </summary>
    public long Token { get; }

    /// <summary>The first fencing token since the Lease was created.</summary>
    public long FirstToken { get; }

    /// <summary>The last term's annotation on the Lease if this library wrote it; otherwise null.</summary>
    public TermRecord? OwnRecord { get; }

    private TermRecord? Record { get; }

    /// <summary>The server time of the last renewal.</summary>
    public DateTimeOffset? RenewedAt => Utc(Lease?.Spec?.RenewTime);

    /// <summary>Returns the timestamp at which the lease expires unless it is renewed.</summary>
    public long ExpiresAt(TimeProvider clock) => SeenAt + Duration.ToTicksOf(clock);

    public Sighting ToSighting(TimeProvider clock) =>
        IsHeld ? new Sighting(Leader, ExpiresAt(clock)) : new Sighting(null, SeenAt, IsReleased);

    public bool IsHeldBy(CandidateId id) => IsHeld && OwnRecord?.Holder == id;

    public bool IsHeldUnder(Term term) => IsHeldBy(term.Candidate) && OwnRecord!.Token == term.Token;

    /// <summary>
    /// Parses a resource version. Versions increase monotonically as long as the server keeps its data.
    /// </summary>
    public static long ParseVersion(string? version) =>
        long.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>
    /// Derives the fencing tokens for a term of another leader election library. Every node computes the same values,
    /// and this library's next term gets a higher token.
    /// </summary>
    private (long Token, long FirstToken) DeriveForeignTokens(V1Lease lease)
    {
        var createdAt = Microseconds(lease.Metadata.CreationTimestamp);
        var terms = Math.Max(1, Transitions - (Record?.Transitions ?? 0));
        var token = FencingToken.Next(
            (Record?.Token ?? 0) + terms - 1, 0, Math.Max(createdAt, Microseconds(lease.Spec?.AcquireTime)));
        return (token, Record?.First ?? Math.Max(1, createdAt));
    }

    private static long Microseconds(DateTime? time) =>
        Utc(time) is { } utc ? (utc - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond : 0;

    private static DateTimeOffset? Utc(DateTime? time) =>
        time is { } value ? new DateTimeOffset(value.ToUniversalTime(), TimeSpan.Zero) : null;
}
