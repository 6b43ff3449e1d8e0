using System.Runtime.CompilerServices;
using AspireElection.Stores;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace AspireElection.Hosting;

/// <summary>
/// Wraps a node's store and injects the faults of a failover test: a lost connection, or failing renewals.
/// </summary>
internal sealed class FaultInjectingStore(IElectionStore store, InjectedFaults faults)
    : DelegatingStore(store.Kind), ILeaseStore
{
    public IElectionStore Inner => store;

    public override string Promise => store.Promise;

    /// <summary>The inner store's capabilities, which may grow when it connects. None may bypass the faults.</summary>
    internal override StoreCapabilities Capabilities
    {
        get
        {
            var inner = StoreCapabilities.Of(store);
            return inner with
            {
                ReadValueAsync = ForwardReadValueAsync,
                ReadValuesAsync = null,
                WriteGroupedAsync = null,
                WriteSeparatelyAsync = null,
                RenewBlocking = InjectFaults(inner.RenewBlocking),
            };
        }
    }

    /// <summary>Registers an election's <see cref="InjectedFaults"/>, and wraps its store. Idempotent.</summary>
    public static void AddTo(IServiceCollection services, string election)
    {
        services.TryAddKeyedSingleton(
            election, static (provider, _) => new InjectedFaults(ElectionRuntime.Of(provider).Clock));
        services.TryAddKeyedSingleton(election, (provider, _) => new StoreWrapper(inner =>
            new FaultInjectingStore(inner, provider.GetRequiredKeyedService<InjectedFaults>(election))));
    }

    public override async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        var cut = faults.NextCutToken;
        // Pausing renewals also blocks campaigns. Otherwise a paused leader would campaign again immediately, and
        // repeatedly win and lose the lease until the pause ends.
        faults.ThrowIfPaused();
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, cut);
        try
        {
            return await store.AcquireAsync(candidacy, linked.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw CreateCutException();
        }
    }

    public override async ValueTask<RenewAnswer> RenewAsync(
        Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        faults.ThrowIfPaused();
        var result = await store.RenewAsync(term, leaseDuration, cancellationToken);
        // A renewal that was in flight when the failover test injected its fault must lose its response.
        faults.ThrowIfPaused();
        return result;
    }

    async ValueTask ILeaseStore.ReleaseAsync(Term term, CancellationToken cancellationToken)
    {
        // A leader releases a term that it could not renew. Its successor would then see a handover, not a failover.
        faults.ThrowIfPaused();
        await ReleaseAsync(term, cancellationToken);
    }

    public override async IAsyncEnumerable<Sighting> ObserveAsync(
        string election, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var cut = faults.NextCutToken;
        faults.ThrowIfCut();
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, cut);
        await using var sightings = store.ObserveAsync(election, linked.Token).GetAsyncEnumerator(linked.Token);
        while (true)
        {
            try
            {
                if (!await sightings.MoveNextAsync())
                    yield break;
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw CreateCutException();
            }

            yield return sightings.Current;
        }
    }

    public override ValueTask DisposeAsync() => store.DisposeAsync();

    protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken)
    {
        faults.ThrowIfCut();
        return Task.FromResult(store);
    }

    private BlockingRenewal? InjectFaults(BlockingRenewal? renew)
    {
        if (renew is null)
            return null;

        return (terms, leaseDuration) =>
        {
            faults.ThrowIfPaused();
            return renew(terms, leaseDuration).Select(renewal =>
            {
                faults.ThrowIfPaused();
                return renewal;
            });
        };
    }

    private static StoreUnavailableException CreateCutException() =>
        new("a failover test has disconnected this node from its store") { IsInjected = true };
}
