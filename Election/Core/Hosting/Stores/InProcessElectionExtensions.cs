using AspireElection.Stores;
using AspireElection.Stores.InProcess;
using AspireElection.Timing;

namespace AspireElection.Hosting;

/// <summary>Extension methods for running an election on the in-process store.</summary>
public static class InProcessElectionExtensions
{
    /// <summary>Uses the in-process store, which elects a leader among the candidates of one process.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="store">
    /// The store that all candidates share. The caller must dispose it. By default the host creates its own store, in
    /// which its node is the only candidate.
    /// </param>
    /// <returns>The builder, for chaining.</returns>
    public static ElectionBuilder UseInProcess(this ElectionBuilder election, InProcessStore? store = null)
    {
        ArgumentNullException.ThrowIfNull(election);
        return store is null
            ? election.UseStore(services => new InProcessStore(
                ElectionRuntime.Of(services).Clock, name => StoreMetrics.SightingDropped(name, "memory")))
            : election.UseStore(store);
    }
}
