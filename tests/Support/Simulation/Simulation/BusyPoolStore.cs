using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Tests.Simulation;

/// <summary>
/// Simulates what a full thread pool does to a store: an ordinary renewal hangs until the pool has room and then
/// fails, while a blocking one still reaches the server.
/// </summary>
internal sealed class BusyPoolStore(IElectionStore store, TimeProvider clock, Func<bool> isPoolFull)
    : DelegatingStore(store.Kind)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns the error with which blocking renewals fail, or null.</summary>
    public Func<Exception?> Outage { get; init; } = static () => null;

    public override string Promise => store.Promise;

    internal override StoreCapabilities Capabilities =>
        field ??= StoreCapabilities.Of(store) with { RenewBlocking = RenewBlocking };

    public override async ValueTask<RenewAnswer> RenewAsync(
        Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        if (!isPoolFull())
            return await store.RenewAsync(term, leaseDuration, cancellationToken);

        while (isPoolFull())
            await Task.Delay(PollInterval, clock, cancellationToken);
        throw new TimeoutException();
    }

    public override ValueTask DisposeAsync() => store.DisposeAsync();

    protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken) => Task.FromResult(store);

    private List<Task<RenewAnswer>> RenewBlocking(IReadOnlyList<Term> terms, TimeSpan leaseDuration) =>
        [.. terms.Select(term => RenewOneAsync(term, leaseDuration))];

    private async Task<RenewAnswer> RenewOneAsync(Term term, TimeSpan leaseDuration)
    {
        if (Outage() is { } error)
            throw error;

        // File operations cannot be canceled, so the real file store has no timeout either.
        if (store.Kind == "file")
            return await store.RenewAsync(term, leaseDuration, CancellationToken.None);

        using var limit = new CancellationTokenSource(leaseDuration / 6, clock);
        return await store.RenewAsync(term, leaseDuration, limit.Token)
            .WithTimeout(Timeout.InfiniteTimeSpan, clock, limit.Token);
    }
}
