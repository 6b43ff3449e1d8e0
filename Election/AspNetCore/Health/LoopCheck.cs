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
        return Task.FromResult(sinceLastLoop < stallTimeout
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Unhealthy(string.Create(
                CultureInfo.InvariantCulture,
                $"the election loop has been stalled for {sinceLastLoop.TotalSeconds:0.0} s")));
    }
}
