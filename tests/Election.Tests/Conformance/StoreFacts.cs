using AspireElection.Timing;

namespace AspireElection.Conformance;

/// <summary>What facts about any store have in common: an election of their own, who stands in it, and what ends with them.</summary>
public abstract class StoreFacts(string? election = null) : IAsyncLifetime
{
    /// <summary>Within this time a thing happens that does not wait for a lease, on a busy machine.</summary>
    protected static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);

    /// <summary>The lease of facts in which nothing may wait for its end: far above <see cref="Bound"/>.</summary>
    protected static readonly TimeSpan LongLease = TimeSpan.FromSeconds(60);

    private readonly List<IAsyncDisposable> _kept = [];
    private readonly CancellationTokenSource _ending = new();

    protected static TimeProvider Clock => BootClock.Instance;

    /// <summary>The election of this fact.</summary>
    protected string Election { get; } = election ?? $"fact-{Guid.NewGuid():N}";

    /// <summary>Cancelled at the end of the fact.</summary>
    protected CancellationToken Ending => _ending.Token;

    public virtual ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public virtual async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        foreach (var kept in _kept)
            await kept.DisposeAsync();
        _ending.Dispose();
    }

    /// <summary>It is disposed at the end of the fact.</summary>
    protected T Keep<T>(T kept)
        where T : IAsyncDisposable
    {
        _kept.Add(kept);
        return kept;
    }

    protected Candidacy Stand(
        string node, TimeSpan? lease = null, int priority = 0, Action? renewNow = null, string? election = null, string? incarnation = null) =>
        new(election ?? Election, new CandidateId(node, incarnation ?? Guid.NewGuid().ToString("N")), lease ?? LongLease, priority, $"http://127.0.0.1/{node}", renewNow);

    /// <summary>Stands in line without waiting for the seat; leaves the line at the end of the fact at the latest.</summary>
    protected Task<Grant> Campaign(IElectionStore store, Candidacy candidacy) => store.AcquireAsync(candidacy, Ending).AsTask();

    /// <summary>Takes a seat that is free or soon will be.</summary>
    protected Task<Grant> Acquire(IElectionStore store, Candidacy candidacy) =>
        Campaign(store, candidacy).WaitAsync(candidacy.LeaseDuration < Bound ? Bound + candidacy.LeaseDuration * 2 : Bound);

    /// <summary>As a candidate does: stands anew while the store is not there, or says so in these words.</summary>
    protected async Task<Grant> AcquireOnceBack(IElectionStore store, Func<Candidacy> stand, string away = "")
    {
        Grant? grant = null;
        await Wait.UntilAsync(
            async () =>
            {
                try
                {
                    grant = await Acquire(store, stand());
                    return true;
                }
                catch (StoreUnavailableException exception) when (exception.Message.Contains(away, StringComparison.Ordinal))
                {
                    return false;
                }
            },
            "the seat is granted", within: Bound * 1.5);
        return grant!;
    }

    /// <summary>Renews a term; null while the store cannot tell.</summary>
    protected async Task<RenewAnswer?> TryRenewAsync(IElectionStore store, Term term)
    {
        try
        {
            return await store.RenewAsync(term, LongLease, Ending);
        }
        catch (StoreUnavailableException)
        {
            return null;
        }
    }

    protected static Task Until(Func<Task<bool>> holds, string what) => Wait.UntilAsync(holds, what);

    protected static Task Until(Func<bool> holds, string what) => Wait.UntilAsync(holds, what);
}
