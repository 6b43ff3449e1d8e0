namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>The volatile state that a peer keeps while it is the leader of a term.</summary>
internal sealed class Seat(long term, Bid bid, long firstIndex, TimeSpan now)
{
    public long Term => term;

    /// <summary>The candidacy that won.</summary>
    public Bid Bid => bid;

    /// <summary>The index of the term's first entry.</summary>
    public long FirstIndex => firstIndex;

    public Dictionary<string, Progress> Followers { get; } = [];

    public Rounds Rounds { get; } = new();

    /// <summary>Whether <see cref="Elected"/> has been raised for this term.</summary>
    public bool Announced { get; set; }

    /// <summary>
    /// Whether an extra round was sent before the announcement because the confirmed round was too old.
    /// </summary>
    public bool Refreshed { get; set; }

    /// <summary>When the last confirmed round with a lease was sent.</summary>
    public TimeSpan? ConfirmedAt { get; set; }

    /// <summary>When the leader steps down unless another round is confirmed.</summary>
    public TimeSpan LeaseEnd { get; private set; } = now + bid.Lease;

    /// <summary>The latest time until which the driver may rely on the lease.</summary>
    public TimeSpan TrustEnd { get; private set; } = TimeSpan.MinValue;

    /// <summary>
    /// The latest lease expiry among the rounds confirmed since the last change of the voter configuration.
    /// </summary>
    public TimeSpan CoveredEnd { get; private set; } = TimeSpan.MinValue;

    /// <summary>The deadline of the leadership transfer; null until the lease is being released.</summary>
    public TimeSpan? ReleaseBy { get; set; }

    /// <summary>
    /// Until when a transfer waits for all reachable followers to respond before it chooses a successor; null if it is
    /// not waiting.
    /// </summary>
    public TimeSpan? ChooseAt { get; set; }

    public bool Releasing => ReleaseBy is not null;

    /// <summary>When to check next for followers that are behind.</summary>
    public TimeSpan ResendAt { get; set; } = TimeSpan.MaxValue;

    public TimeSpan WakeAt
    {
        get
        {
            var end = ChooseAt ?? ReleaseBy ?? LeaseEnd;
            return ResendAt < end ? ResendAt : end;
        }
    }

    public void Confirmed(Round round)
    {
        var end = round.SentAt + round.Lease;
        LeaseEnd = end > LeaseEnd ? end : LeaseEnd;
        TrustEnd = end > TrustEnd ? end : TrustEnd;
        CoveredEnd = end > CoveredEnd ? end : CoveredEnd;
        ConfirmedAt = ConfirmedAt is { } at && at > round.SentAt ? at : round.SentAt;
    }

    public void EligibilityChanged() => CoveredEnd = TimeSpan.MinValue;

    /// <summary>
    /// Whether a follower responded within the last lease duration. Other followers receive only heartbeats.
    /// </summary>
    public bool IsInReach(string peer, TimeSpan at) =>
        Followers.TryGetValue(peer, out var follower) && follower.HeardAt + bid.Lease > at;
}
