using AspireElection.Timing;

namespace AspireElection.Conformance;

/// <summary>
/// What every store keeps, whatever it is made of. A subclass says how to reach the store and what it can do; each
/// fact runs in an election of its own.
/// </summary>
/// <typeparam name="TStore">The store; a convention test finds stores that have no subclass.</typeparam>
public abstract partial class StoreConformance<TStore> : StoreFacts
    where TStore : IElectionStore
{
    /// <summary>A new client of the same store: several clients stand for several processes.</summary>
    protected abstract Task<TStore> CreateStoreAsync();

    /// <summary>How many candidates stand in line now, over all clients, as the store itself shows it.</summary>
    protected abstract Task<int> CountWaitingAsync(string election);

    /// <summary>
    /// Loses all data and whatever the store knows of its clients, as a restart into an empty state does; null where it
    /// cannot lose them.
    /// </summary>
    protected virtual Func<Task>? Wipe => null;

    /// <summary>A release goes to the waiter of the highest priority.</summary>
    protected virtual bool OrdersByPriority => true;

    /// <summary>Whether a renewal may be for longer than the grant was; nobody asks for that.</summary>
    protected virtual bool RenewsForLonger => true;

    /// <summary>Among equal priorities the lower node id is next; otherwise who came first.</summary>
    protected virtual bool OrdersEqualsByNodeId => true;

    /// <summary>An incarnation that lost the answer to its acquire gets its seat back under a new token.</summary>
    protected virtual bool ReclaimsOrphans => true;

    /// <summary>
    /// A term that may write. Most ledgers take any that is not older than what was written; one that takes the writes of the
    /// present leader alone makes a term that was granted of each that a fact invents, in the same order.
    /// </summary>
    protected virtual ValueTask<Term> GrantedAsync(IElectionStore store, Term invented) => ValueTask.FromResult(invented);

    /// <summary>The lease of facts that wait for its end.</summary>
    protected virtual TimeSpan Lease => TimeSpan.FromSeconds(1);

    /// <summary>For how long a released seat is kept for its successor.</summary>
    protected virtual TimeSpan Turn => TimeSpan.FromMilliseconds(200);

    /// <summary>How much earlier than the lease the store's own clock may end it.</summary>
    protected virtual TimeSpan Precision => TimeSpan.FromMilliseconds(2);

    /// <summary>A client that is disposed at the end of the fact.</summary>
    protected async Task<IElectionStore> StoreAsync() => Keep(await CreateStoreAsync().WaitAsync(Bound));

    protected async Task<(IElectionStore, IElectionStore)> TwoStoresAsync() => (await StoreAsync(), await StoreAsync());

    protected async Task<RenewAnswer> Renew(IElectionStore store, Term term, TimeSpan? lease = null) =>
        await store.RenewAsync(term, lease ?? LongLease, Ending).AsTask().WaitAsync(Bound);

    protected async Task Release(IElectionStore store, Term term) =>
        await store.ReleaseAsync(term, Ending).AsTask().WaitAsync(Bound);

    protected Task UntilWaiting(int count, string? election = null) =>
        Until(async () => await CountWaitingAsync(election ?? Election) == count, $"{count} candidates stand in line");

    protected long Ticks(TimeSpan duration) => duration.ToTicksOf(Clock);

    /// <summary>Not before <paramref name="timestamp"/>, but for what the store's own clock rounds away.</summary>
    protected void NotBefore(long timestamp, long actual) =>
        Assert.True(actual >= timestamp - Ticks(Precision),
            $"{TimeSpan.FromSeconds((double)(timestamp - actual) / Clock.TimestampFrequency).TotalMilliseconds} ms too early");

    /// <summary>
    /// Runs a scenario whose outcome is undefined if the process stalls, because a lease or a reservation then expires legitimately.
    /// A stalled run is reported as skipped. Only <c>./test all</c> repeats it, and fails if no run is free of stalls.
    /// </summary>
    /// <param name="scenario">Takes an election name. Returns false if it measured a stall.</param>
    /// <param name="stall">Describes the stall.</param>
    private async Task RunUnlessStalledAsync(Func<string, Task<bool>> scenario, string stall)
    {
        for (var attempt = 1; !await scenario($"{Election}-{attempt}"); attempt++)
        {
            Assert.SkipUnless(TimingBounds.Enforced, $"Inconclusive on a busy machine: {stall}.");
            Assert.True(attempt < 10, $"In each of {attempt} runs, {stall}.");
        }
    }

    /// <summary>Skips a test of a capability that the store does not have.</summary>
    private static void SkipUnless(bool capability, string reason) =>
        Assert.SkipUnless(capability, $"Does not apply to {typeof(TStore).Name}: {reason}.");
}
