using System.Globalization;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.AspNetCore.Health;

/// <summary>
/// A liveness check that fails if the election's loops have stalled, which only a process restart fixes.
/// </summary>
internal sealed class LoopCheck(Candidate candidate) : IHealthCheck
{
    private static readonly TimeSpan ShortestLimit = TimeSpan.FromSeconds(10);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var limit = candidate.LeaseDuration * 3 > ShortestLimit ? candidate.LeaseDuration * 3 : ShortestLimit;
        var silence = candidate.LoopSilence;
        return Task.FromResult(silence < limit
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Unhealthy(string.Create(
                CultureInfo.InvariantCulture, $"the election loop has been stalled for {silence.TotalSeconds:0.0} s")));
    }
}
