using AspireElection.Timing;

namespace AspireElection.Conformance;

/// <summary>
/// The tests that every <see cref="IElectionStore"/> must pass. A subclass connects to the store and declares its
/// capabilities. For an <see cref="Stores.Records.IRecordStore"/>, use <see cref="RecordStoreConformance"/> instead.
/// </summary>
/// <remarks>The tests leave their data behind, so run them on a disposable server or database.</remarks>
/// <typeparam name="TStore">The store under test.</typeparam>
public abstract partial class StoreConformance<TStore> : StoreTestBase
    where TStore : IElectionStore
{
    /// <summary>
    /// Creates a new client of the same backing store. Each client simulates a separate process, and is disposed at the
    /// end of the test.
    /// </summary>
    protected abstract Task<TStore> CreateStoreAsync();

    /// <summary>
    /// Returns the number of candidates that the store currently has in its wait queue, across all clients.
    /// </summary>
    protected abstract Task<int> CountWaitingAsync(string election);

    /// <summary>
    /// Erases all data and client state, like a restart without persistence. The default is null, which skips the tests
    /// of data loss.
    /// </summary>
    protected virtual Func<Task>? Wipe => null;

    /// <summary>Whether a released lease goes to the waiter with the highest priority. The default is true.</summary>
    protected virtual bool OrdersByPriority => true;

    /// <summary>
    /// Whether a renewal can use a longer lease duration than the original grant. The library never requests this. The
    /// default is true.
    /// </summary>
    protected virtual bool SupportsLongerRenewal => true;

    /// <summary>
    /// Whether waiters with equal priority are ordered by ascending node id rather than by arrival. The default is
    /// true.
    /// </summary>
    protected virtual bool BreaksTiesByNodeId => true;

    /// <summary>
    /// Whether an incarnation that missed the response to its acquire request can reacquire the lease with a new
    /// fencing token. The default is true.
    /// </summary>
    protected virtual bool ReclaimsOrphans => true;

    /// <summary>
    /// Whether the store sets <see cref="Grant.PreviousTermReleased"/>. A store need not if it always notifies
    /// observers of a release before it grants the next term. The default is true.
    /// </summary>
    protected virtual bool ReportsReleaseInGrant => true;

    /// <summary>
    /// Maps a term that a test made up to a term that can write to the ledger. Most ledgers accept any term that is not
    /// older than the last writer, so the default returns it unchanged. If a ledger accepts writes only from the
    /// current leader, override this to acquire a real term for each made-up term, in the same order.
    /// </summary>
    protected virtual ValueTask<Term> GetWritableTermAsync(IElectionStore store, Term syntheticTerm) =>
        ValueTask.FromResult(syntheticTerm);

    /// <summary>The lease duration for tests that wait for a lease to expire. The default is 1 second.</summary>
    protected virtual TimeSpan ShortLease => TimeSpan.FromSeconds(1);

    /// <summary>How long a released lease is reserved for the next candidate. The default is 200 ms.</summary>
    protected virtual TimeSpan ReservationDuration => TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// How much earlier than its nominal expiry a lease may expire on the store's clock. The default is 2 ms.
    /// </summary>
    protected virtual TimeSpan ClockTolerance => TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// Kills the server and starts it again with its data, for the test of durability. The default does nothing, so the
    /// test then shows only that a write is committed.
    /// </summary>
    protected virtual Task CrashServerAsync() => Task.CompletedTask;

    /// <summary>
    /// Whether a candidate that lost a simultaneous campaign can end the winner's term, as a higher term does in Raft.
    /// No other candidate may be granted the lease until the winner has released it.
    /// </summary>
    private protected virtual bool RivalsCanEndNewTerm => false;

    /// <summary>Runs after each handover in the tests of queue order, with the number of remaining waiters.</summary>
    private protected virtual Task AfterHandoverAsync(string election, int waiters) => Task.CompletedTask;

    /// <summary>Creates a store client that is disposed at the end of the test.</summary>
    private protected async Task<IElectionStore> OpenStoreAsync() =>
        DisposeAfterTest(await CreateStoreAsync().WaitAsync(WaitTimeout));

    private protected async Task<(IElectionStore, IElectionStore)> OpenTwoStoresAsync() =>
        (await OpenStoreAsync(), await OpenStoreAsync());

    private protected async Task<RenewAnswer> Renew(IElectionStore store, Term term, TimeSpan? leaseDuration = null) =>
        await store.RenewAsync(term, leaseDuration ?? LongLease, TestCancellation).AsTask().WaitAsync(WaitTimeout);

    /// <summary>
    /// Asserts that a term for which several candidates campaigned is renewed. Returns false instead if it is lost and
    /// <see cref="RivalsCanEndNewTerm"/> allows that.
    /// </summary>
    private async Task<bool> RenewContestedAsync(IElectionStore store, Term term)
    {
        var answer = await Renew(store, term);
        if (answer == RenewAnswer.Lost && RivalsCanEndNewTerm)
            return false;

        Assert.Equal(RenewAnswer.Renewed, answer);
        return true;
    }

    private protected async Task Release(IElectionStore store, Term term) =>
        await store.ReleaseAsync(term, TestCancellation).AsTask().WaitAsync(WaitTimeout);

    private protected Task UntilWaiting(int count, string? election = null) =>
        Until(
            async () => await CountWaitingAsync(election ?? Election) == count,
            $"{count} candidates are in the wait queue");

    private protected static long Ticks(TimeSpan duration) => duration.ToTicksOf(Clock);

    /// <summary>
    /// Asserts that <paramref name="actual"/> is not earlier than <paramref name="timestamp"/>, allowing for rounding
    /// by the store's clock.
    /// </summary>
    private protected void AssertNotBefore(long timestamp, long actual) =>
        Assert.True(actual >= timestamp - Ticks(ClockTolerance),
            $"{TimeSpan.FromSeconds((double)(timestamp - actual) / Clock.TimestampFrequency).TotalMilliseconds} ms " +
            "too early");

    /// <summary>
    /// Runs a scenario whose outcome is undefined if the process stalls, because a lease or a reservation then expires
    /// legitimately. A stalled run is discarded and the scenario starts again, so the test passes only after a complete
    /// run. A failed assertion is never repeated.
    /// </summary>
    /// <param name="scenario">Takes an election name. Returns false if it measured a stall.</param>
    /// <param name="stall">Describes the process stall in the failure message.</param>
    private async Task RunUnlessStalledAsync(Func<string, Task<bool>> scenario, string stall)
    {
        for (var attempt = 1; !await scenario($"{Election}-{attempt}"); attempt++)
            Assert.True(attempt < 10, $"In each of {attempt} runs, {stall}.");
    }

    /// <summary>Skips a test of a capability that the store does not have.</summary>
    private static void SkipUnless(bool capability, string reason) =>
        Assert.SkipUnless(capability, $"Does not apply to {typeof(TStore).Name}: {reason}.");
}
