using System.Globalization;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.AspNetCore.Health;

/// <summary>
/// A liveness check that fails if the election's loops have stalled, which only a process restart fixes.
/// </summary>
internal sealed class LoopCheck(Candidate candidate) : IHealthCheck
{
    private static readonly TimeSpan MinStallTimeout = TimeSpan.FromSeconds(10);

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var stallTimeout = candidate.LeaseDuration * 3 > MinStallTimeout
            ? candidate.LeaseDuration * 3
            : MinStallTimeout;
        var sinceLastLoop = candidate.TimeSinceLastLoop;
        if (sinceLastLoop < stallTimeout)
            return Task.FromResult(HealthCheckResult.Healthy());

        // A restart would end the work for which the node is keeping its lease.
        if (candidate.Context.Backup is { IsActive: true })
            return Task.FromResult(HealthCheckResult.Degraded(StoreHealth.StarvedPool));

        return Task.FromResult(HealthCheckResult.Unhealthy(string.Create(
            CultureInfo.InvariantCulture,
            $"the election loop has been stalled for {sinceLastLoop.TotalSeconds:0.0} s")));
    }
}
