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
    /// <exception cref="InvalidOperationException">The election belongs to another environment.</exception>
    public static Task RunAsync(
        Candidate candidate, IEnumerable<IReplicaCache> caches, CancellationToken cancellationToken)
    {
        var checks = caches.Select<IReplicaCache, Task>(
            cache => RunAsync(cache.CheckAsync, candidate.Context.Clock, cancellationToken));
        return Task.WhenAll(checks.Prepend(CheckStoreAsync(candidate.Context, cancellationToken)));
    }

    /// <summary>The environment is checked only if the start has a working connection anyway.</summary>
    private static async Task CheckStoreAsync(ElectionContext context, CancellationToken cancellationToken)
    {
        var store = StoreCapabilities.Of(context.Store);
        if (store.StartCheck is not { } check || !await RunAsync(check, context.Clock, cancellationToken))
            return;

        if (context.Environment is { } environment && store.IsConnected?.Invoke() == true)
        {
            await environment.WaitAsync(cancellationToken);
            await environment.ThrowIfExcludedAsync(cancellationToken);
        }
    }

    /// <summary>Returns whether the check has completed.</summary>
    private static async Task<bool> RunAsync(StartCheck check, TimeProvider clock, CancellationToken cancellationToken)
    {
        try
        {
            await new ValueTask(check(cancellationToken)).WithTimeout(Timeout, clock, cancellationToken);
            return true;
        }
        catch (Exception exception) when (exception is not StoreUnavailableException { IsUnsuitable: true })
        {
            // The node starts without the server. It reports the outage, and checks the server once that responds.
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }
}
