using AspireElection.Timing;

namespace AspireElection.Conformance;

/// <summary>
/// Base class for store tests. Provides a separate election for each test, helpers that create candidacies and acquire
/// leases, and cleanup at the end of the test.
/// </summary>
public abstract class StoreFacts(string? election = null) : IAsyncLifetime
{
    /// <summary>
    /// The timeout for operations that do not wait for a lease to expire. It allows for a busy machine.
    /// </summary>
    protected static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);

    /// <summary>
    /// The lease duration for tests in which no lease may expire. It is much longer than <see cref="Bound"/>.
    /// </summary>
    protected static readonly TimeSpan LongLease = TimeSpan.FromSeconds(60);

    private readonly List<IAsyncDisposable> _kept = [];
    private readonly CancellationTokenSource _ending = new();

    protected static TimeProvider Clock => BootClock.Instance;

    /// <summary>The name of this test's election.</summary>
    protected string Election { get; } = election ?? $"fact-{Guid.NewGuid():N}";

    /// <summary>A token that is canceled at the end of the test.</summary>
    protected CancellationToken Ending => _ending.Token;

    public virtual ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public virtual async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        foreach (var kept in _kept)
            await kept.DisposeAsync();
        _ending.Dispose();
    }

    /// <summary>Registers a resource for disposal at the end of the test, and returns it.</summary>
    protected T Keep<T>(T kept)
        where T : IAsyncDisposable
    {
        _kept.Add(kept);
        return kept;
    }

    protected Candidacy Stand(
        string node, TimeSpan? lease = null, int priority = 0, Action? renewNow = null, string? election = null, string? incarnation = null) =>
        new(election ?? Election, new CandidateId(node, incarnation ?? Guid.NewGuid().ToString("N")), lease ?? LongLease, priority, $"http://127.0.0.1/{node}", renewNow);

    /// <summary>
    /// Starts to acquire the lease, without a timeout. The campaign is canceled at the end of the test.
    /// </summary>
    protected Task<Grant> Campaign(IElectionStore store, Candidacy candidacy) => store.AcquireAsync(candidacy, Ending).AsTask();

    /// <summary>Acquires a lease that is free or about to expire, and fails on timeout.</summary>
    protected Task<Grant> Acquire(IElectionStore store, Candidacy candidacy) =>
        Campaign(store, candidacy).WaitAsync(candidacy.LeaseDuration < Bound ? Bound + candidacy.LeaseDuration * 2 : Bound);

    /// <summary>
    /// Acquires the lease like a real candidate: retries with a new candidacy while the store is unavailable. Only
    /// errors whose message contains <paramref name="away"/> are retried.
    /// </summary>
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
            "the lease is granted", within: Bound * 1.5);
        return grant!;
    }

    /// <summary>Renews a term. Returns null if the store is unavailable.</summary>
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
