using AspireElection.Jobs;
using AspireElection.Telemetry;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>Finds the caches that are reloaded after an election's migrations.</summary>
internal static class ReplicaCaches
{
    /// <summary>
    /// Returns none if a cache is misconfigured. That fails the host's start, which a failing migration would delay
    /// forever.
    /// </summary>
    public static IEnumerable<IReplicaCache> FindAll(IServiceProvider services, string election)
    {
        try
        {
            return services.GetKeyedServices<IReplicaCache>(election);
        }
        catch (Exception exception) when (exception is not ObjectDisposedException)
        {
            JobLog.CachesNotReloaded(CandidateFactory.CreateLogger(services), election, exception.Message);
            return [];
        }
    }
}
