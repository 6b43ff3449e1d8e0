using AspireElection.Jobs;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Hosting;

/// <summary>A health check that is degraded while this replica cannot keep a cache current.</summary>
internal sealed class CachesCheck(IEnumerable<IReplicaCache> caches) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var problems = string.Join(' ', caches.Select(cache => cache.Problem).OfType<string>());
        var result = problems.Length == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(problems);
        return Task.FromResult(result);
    }
}
