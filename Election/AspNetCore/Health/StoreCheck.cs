using System.Globalization;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.AspNetCore.Health;

/// <summary>
/// A readiness check that fails while the store is unavailable. Leaders and followers are equally healthy.
/// </summary>
internal sealed class StoreCheck(Candidate candidate) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var outage = candidate.StoreOutage;
        if (outage == TimeSpan.Zero)
            return Task.FromResult(HealthCheckResult.Healthy());
        var description = string.Create(
            CultureInfo.InvariantCulture,
            $"the {candidate.Store.Kind} store has been unavailable for {outage.TotalSeconds:0.0} s: " +
            $"{candidate.StoreError}");
        return Task.FromResult(
            outage >= candidate.LeaseDuration
                ? HealthCheckResult.Unhealthy(description)
                : HealthCheckResult.Degraded(description));
    }
}
