namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>The volatile state that a peer keeps while it is the leader of a term.</summary>
internal sealed class LeaderState(long term, Bid bid, long firstIndex, TimeSpan now)
{
    public long Term => term;

    /// <summary>The candidacy that won this term.</summary>
    public Bid Bid => bid;

    /// <summary>The index of the term's first log entry.</summary>
    public long FirstIndex => firstIndex;

    public Dictionary<string, Progress> Followers { get; } = [];

    public Rounds Rounds { get; } = new();

    /// <summary>Whether <see cref="Elected"/> has been raised for this term.</summary>
    public bool IsAnnounced { get; set; }

    /// <summary>
    /// Whether an extra heartbeat round was sent before announcing the election win, because the confirmed round was
    /// too old.
    /// </summary>
    public bool IsRefreshed { get; set; }

    /// <summary>When the last confirmed heartbeat round that carried a lease was sent.</summary>
    public TimeSpan? ConfirmedAt { get; set; }

    /// <summary>When the leader steps down unless a majority confirms another heartbeat round.</summary>
    public TimeSpan LeaseEnd { get; private set; } = now + bid.LeaseDuration;

    /// <summary>The latest time until which the leader's candidate may rely on the lease.</summary>
    public TimeSpan TrustEnd { get; private set; } = TimeSpan.MinValue;

    /// <summary>
    /// The latest lease expiry among the heartbeat rounds confirmed since the last change of the voter configuration.
    /// </summary>
    public TimeSpan CurrentConfigLeaseEnd { get; private set; } = TimeSpan.MinValue;

    /// <summary>The deadline of the leadership transfer; null until the lease is being released.</summary>
    public TimeSpan? TransferDeadline { get; set; }

    /// <summary>
    /// Until when a leadership transfer waits for all reachable followers to respond before it chooses a successor;
    /// null if it is not waiting.
    /// </summary>
    public TimeSpan? ChooseSuccessorAt { get; set; }

    public bool IsReleasing => TransferDeadline is not null;

    /// <summary>When the leader next checks for followers whose logs are behind, to resend entries to them.</summary>
    public TimeSpan ResendAt { get; set; } = TimeSpan.MaxValue;

    public TimeSpan WakeAt
    {
        get
        {
            var end = ChooseSuccessorAt ?? TransferDeadline ?? LeaseEnd;
            return ResendAt < end ? ResendAt : end;
        }
    }

    public void RecordConfirmation(Round round)
    {
        var end = round.SentAt + round.LeaseDuration;
        LeaseEnd = end > LeaseEnd ? end : LeaseEnd;
        TrustEnd = end > TrustEnd ? end : TrustEnd;
        CurrentConfigLeaseEnd = end > CurrentConfigLeaseEnd ? end : CurrentConfigLeaseEnd;
        ConfirmedAt = ConfirmedAt is { } at && at > round.SentAt ? at : round.SentAt;
    }

    public void EligibilityChanged() => CurrentConfigLeaseEnd = TimeSpan.MinValue;

    /// <summary>
    /// Whether a follower responded within the last lease duration. Other followers receive only heartbeats.
    /// </summary>
    public bool IsRecentlyActive(string peer, TimeSpan at) =>
        Followers.TryGetValue(peer, out var follower) && follower.LastResponseAt + bid.LeaseDuration > at;
}
