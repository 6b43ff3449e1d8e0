namespace AspireElection.Stores.Postgres;

/// <summary>A seat that the session of a process holds, perhaps together with others.</summary>
internal sealed class HeldSeat(Candidacy candidacy, long token, long endsAt)
{
    private readonly TaskCompletionSource _free = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Candidacy Candidacy { get; } = candidacy;

    public Term Term { get; } = new(candidacy.Election, candidacy.Id, token);

    /// <summary>The longest lease that this term was given; its row says the same.</summary>
    public TimeSpan Lease { get; set; } = candidacy.LeaseDuration;

    /// <summary>
    /// When it runs out because nobody asked for its renewal: the session lives on with the others, and would keep the seat of one that
    /// has stopped.
    /// </summary>
    public long EndsAt { get; set; } = endsAt;

    /// <summary>Given back, lost or run out: never again renewed.</summary>
    public bool IsOver { get; set; }

    /// <summary>Its leader gave it back, and did not just fall silent.</summary>
    public bool IsGivenBack { get; set; }

    /// <summary>Completes when others can have it.</summary>
    public Task Free => _free.Task;

    public void SetFree() => _free.TrySetResult();

    /// <summary>Has its leader renew at once, and so find that the term is over.</summary>
    public void TellLeader()
    {
        try
        {
            Candidacy.RenewNow();
        }
        catch (Exception)
        {
            // The callback of one must not keep the others from being told.
        }
    }
}
