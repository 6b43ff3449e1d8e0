namespace AspireElection.Stores.Postgres;

/// <summary>A lease that this process holds. One session may hold several leases.</summary>
internal sealed class HeldSeat(Candidacy candidacy, long token, long endsAt)
{
    private readonly TaskCompletionSource _free = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Candidacy Candidacy { get; } = candidacy;

    public Term Term { get; } = new(candidacy.Election, candidacy.Id, token);

    /// <summary>The longest lease duration that this term was granted. The term's row has the same value.</summary>
    public TimeSpan Lease { get; set; } = candidacy.LeaseDuration;

    /// <summary>
    /// The timestamp at which the lease expires unless it is renewed. Renewals of other leases keep the session alive,
    /// so without this expiry the session would keep the lease of a leader that has stalled.
    /// </summary>
    public long EndsAt { get; set; } = endsAt;

    /// <summary>Whether the lease was released, was lost, or has expired. It is never renewed after that.</summary>
    public bool IsOver { get; set; }

    /// <summary>Whether the leader released the lease explicitly, as opposed to no longer renewing it.</summary>
    public bool IsGivenBack { get; set; }

    /// <summary>Completes when other candidates can acquire the lease.</summary>
    public Task Free => _free.Task;

    public void SetFree() => _free.TrySetResult();

    /// <summary>Makes the leader renew immediately, so that it discovers that the term has ended.</summary>
    public void TellLeader()
    {
        try
        {
            Candidacy.RenewNow();
        }
        catch (Exception)
        {
            // A failing callback must not prevent the other leaders from being notified.
        }
    }
}
