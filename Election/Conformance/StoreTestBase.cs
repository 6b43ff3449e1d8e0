using AspireElection.Timing;

namespace AspireElection.Conformance;

/// <summary>
/// The base class of the conformance suites. It provides a separate election for each test, and cleanup at the end of
/// the test. Derive from <see cref="RecordStoreConformance"/> or <see cref="StoreConformance{TStore}"/>.
/// </summary>
/// <param name="election">The name of the election, or null for a random one.</param>
public abstract class StoreTestBase(string? election = null) : IAsyncLifetime
{
    /// <summary>
    /// The timeout for operations that do not wait for a lease to expire. It allows for a busy machine.
    /// </summary>
    private protected static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    /// <summary>
    /// The lease duration for tests in which no lease may expire. It is much longer than <see cref="WaitTimeout"/>.
    /// </summary>
    private protected static readonly TimeSpan LongLease = TimeSpan.FromSeconds(60);

    private readonly List<IAsyncDisposable> _disposables = [];
    private readonly CancellationTokenSource _testCancellation = new();

    private protected static TimeProvider Clock => BootClock.Instance;

    /// <summary>The name of this test's election.</summary>
    protected string Election { get; } = election ?? $"fact-{Guid.NewGuid():N}";

    /// <summary>A cancellation token that is canceled at the end of the test.</summary>
    protected CancellationToken TestCancellation => _testCancellation.Token;

    /// <summary>The retry period of each candidacy, or null for one fifth of its lease duration.</summary>
    protected virtual TimeSpan? RetryPeriod => null;

    /// <summary>Runs before each test. The default does nothing.</summary>
    public virtual ValueTask InitializeAsync() => ValueTask.CompletedTask;

    /// <summary>
    /// Runs after each test, and disposes its stores. An override must call it before closing their connections.
    /// </summary>
    public virtual async ValueTask DisposeAsync()
    {
        await _testCancellation.CancelAsync();
        foreach (var disposable in _disposables)
            await disposable.DisposeAsync();
        _testCancellation.Dispose();
    }

    /// <summary>Registers a resource for disposal at the end of the test, and returns it.</summary>
    protected T DisposeAfterTest<T>(T disposable)
        where T : IAsyncDisposable
    {
        _disposables.Add(disposable);
        return disposable;
    }

    private protected Candidacy CreateCandidacy(
        string node,
        TimeSpan? leaseDuration = null,
        int priority = 0,
        Action? renewNow = null,
        string? election = null,
        string? incarnation = null,
        bool failoverOnDisconnect = false) =>
        new(
            election ?? Election,
            new CandidateId(node, incarnation ?? Guid.NewGuid().ToString("N")),
            leaseDuration ?? LongLease,
            priority,
            $"http://127.0.0.1/{node}",
            renewNow)
        {
            RetryPeriod = RetryPeriod ?? default,
            FailoverOnDisconnect = failoverOnDisconnect,
        };

    /// <summary>
    /// Starts to acquire the lease, without a timeout. The campaign is canceled at the end of the test.
    /// </summary>
    private protected Task<Grant> Campaign(IElectionStore store, Candidacy candidacy) =>
        store.AcquireAsync(candidacy, TestCancellation).AsTask();

    /// <summary>Acquires a lease that is free or about to expire, and fails on timeout.</summary>
    private protected Task<Grant> Acquire(IElectionStore store, Candidacy candidacy) =>
        Campaign(store, candidacy)
            .WaitAsync(candidacy.LeaseDuration < WaitTimeout ? WaitTimeout + candidacy.LeaseDuration * 2 : WaitTimeout);

    /// <summary>
    /// Acquires the lease like a real candidate: retries with a new candidacy while the store is unavailable. Only
    /// errors whose message contains <paramref name="expectedError"/> are retried.
    /// </summary>
    private protected async Task<Grant> AcquireWhenAvailable(
        IElectionStore store, Func<Candidacy> createCandidacy, string expectedError = "")
    {
        Grant? grant = null;
        await Wait.UntilAsync(
            async () =>
            {
                try
                {
                    grant = await Acquire(store, createCandidacy());
                    return true;
                }
                catch (StoreUnavailableException exception)
                    when (exception.Message.Contains(expectedError, StringComparison.Ordinal))
                {
                    return false;
                }
            },
            "the lease is granted", within: WaitTimeout * 1.5);
        return grant!;
    }

    /// <summary>Renews a term. Returns null if the store is unavailable.</summary>
    private protected async Task<RenewAnswer?> TryRenewAsync(IElectionStore store, Term term)
    {
        try
        {
            return await store.RenewAsync(term, LongLease, TestCancellation);
        }
        catch (StoreUnavailableException)
        {
            return null;
        }
    }

    private protected static Task Until(Func<Task<bool>> condition, string description) =>
        Wait.UntilAsync(condition, description);

    private protected static Task Until(Func<bool> condition, string description) =>
        Wait.UntilAsync(condition, description);
}
