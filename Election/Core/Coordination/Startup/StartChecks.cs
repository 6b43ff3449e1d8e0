using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// Fails a host's start if a server of an election is unsuitable. A node that only reported the refusal would pass its
/// readiness probe, and a rolling update would replace every working node.
/// </summary>
internal static class StartChecks
{
    /// <summary>How long a server that does not respond can delay the start.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Checks the servers of a candidate's store and of the given caches concurrently.</summary>
    /// <exception cref="StoreUnavailableException">A server is unsuitable.</exception>
    public static Task RunAsync(
        Candidate candidate, IEnumerable<IReplicaCache> caches, CancellationToken cancellationToken)
    {
        var checks = caches.Select(cache => new StartCheck(cache.CheckAsync));
        if (StoreCapabilities.Of(candidate.Store).StartCheck is { } ofStore)
            checks = checks.Prepend(ofStore);

        return Task.WhenAll(checks.Select(check => RunAsync(check, candidate.Context.Clock, cancellationToken)));
    }

    private static async Task RunAsync(StartCheck check, TimeProvider clock, CancellationToken cancellationToken)
    {
        try
        {
            await new ValueTask(check(cancellationToken)).WithTimeout(Timeout, clock, cancellationToken);
        }
        catch (Exception exception) when (exception is not StoreUnavailableException { IsUnsuitable: true })
        {
            // The node starts without the server. It reports the outage, and checks the server once that responds.
            cancellationToken.ThrowIfCancellationRequested();
        }
    }
}
