using System.Runtime.CompilerServices;
using AspireElection.Stores;

namespace AspireElection.AspNetCore.Admin;

/// <summary>
/// Wraps a node's store and injects the faults of a failover test: a lost connection, or failing renewals.
/// </summary>
internal sealed class DrilledStore(IElectionStore store, Drill drill) : StoreBehind(store.Kind)
{
    public override string Promise => store.Promise;

    internal override StoreCapabilities Capabilities => StoreCapabilities.Of(store);

    public override async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        var cut = drill.CutBegins;
        // Otherwise a paused leader would campaign again immediately, and repeatedly win and lose the lease until the
        // pause ends.
        drill.ThrowIfPaused();
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, cut);
        try
        {
            return await store.AcquireAsync(candidacy, ends.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw CutOff();
        }
    }

    public override async ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        drill.ThrowIfPaused();
        var answer = await store.RenewAsync(term, leaseDuration, cancellationToken);
        // A renewal that was in flight when the fault started must lose its response.
        drill.ThrowIfPaused();
        return answer;
    }

    public override async IAsyncEnumerable<Sighting> ObserveAsync(
        string election, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var cut = drill.CutBegins;
        drill.ThrowIfCut();
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, cut);
        await using var sightings = store.ObserveAsync(election, ends.Token).GetAsyncEnumerator(ends.Token);
        while (true)
        {
            try
            {
                if (!await sightings.MoveNextAsync())
                    yield break;
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw CutOff();
            }

            yield return sightings.Current;
        }
    }

    public override ValueTask DisposeAsync() => store.DisposeAsync();

    protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken)
    {
        drill.ThrowIfCut();
        return Task.FromResult(store);
    }

    private static StoreUnavailableException CutOff() => new("a failover test has disconnected this node from its store");
}
