namespace AspireElection.Stores.Postgres;

/// <summary>A lease that this process holds. One session may hold several leases.</summary>
internal sealed class HeldLease(Candidacy candidacy, long token, long expiresAt)
{
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Candidacy Candidacy { get; } = candidacy;

    public Term Term { get; } = new(candidacy.Election, candidacy.Id, token);

    /// <summary>The longest lease duration that this term was granted. The term's row has the same value.</summary>
    public TimeSpan Duration { get; set; } = candidacy.LeaseDuration;

    /// <summary>
    /// The timestamp at which the lease expires unless it is renewed. Renewals of other leases keep the session alive,
    /// so without this expiry the session would keep the lease of a leader that has stalled.
    /// </summary>
    public long ExpiresAt { get; set; } = expiresAt;

    /// <summary>Whether the lease was released, was lost, or has expired. It is never renewed after that.</summary>
    public bool HasEnded { get; set; }

    /// <summary>Whether the leader released the lease explicitly, as opposed to no longer renewing it.</summary>
    public bool IsReleasedByLeader { get; set; }

    /// <summary>Whether the session has released the lease, as opposed to ending before it could.</summary>
    public bool WasReleasedInSession { get; set; }

    /// <summary>Completes when the session has released the lease or has ended.</summary>
    public Task Released => _released.Task;

    public void SetReleased() => _released.TrySetResult();

    /// <summary>Makes the leader step down on this thread, because its lease can no longer be renewed.</summary>
    public void NotifyLeader()
    {
        try
        {
            Candidacy.Disconnected(Term);
        }
        catch (Exception)
        {
            // A failing callback must not prevent the other leaders from being notified.
        }
    }
}
