using System.Globalization;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Hosting;

/// <summary>
/// A health check that is degraded while the store is unavailable. Leaders and followers are equally healthy.
/// </summary>
/// <param name="candidate">This node's candidate.</param>
/// <param name="afterLeaseDuration">The status once the outage has lasted one lease duration.</param>
internal sealed class StoreCheck(Candidate candidate, HealthStatus afterLeaseDuration) : IHealthCheck
{
    public static string NameOf(string election) => $"election {election}";

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var outage = candidate.StoreOutage;
        if (candidate.Context.Health.IsStarved)
            return Task.FromResult(HealthCheckResult.Degraded(StoreHealth.StarvedPool));
        if (outage == TimeSpan.Zero)
            return Task.FromResult(HealthCheckResult.Healthy());
        var description = string.Create(
            CultureInfo.InvariantCulture,
            $"the {candidate.Store.Kind} store has been unavailable for {outage.TotalSeconds:0.0} s: " +
            $"{candidate.StoreError}");
        var isLong = candidate.Context.Health.ProvenOutage >= candidate.LeaseDuration;
        return Task.FromResult(new HealthCheckResult(isLong ? afterLeaseDuration : HealthStatus.Degraded, description));
    }
}
