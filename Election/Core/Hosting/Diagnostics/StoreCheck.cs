using System.Globalization;
using AspireElection.Telemetry;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Hosting;

/// <summary>
/// A health check that is degraded while the store is unavailable, another election has fenced this node out, or the
/// election belongs to another environment. Leaders and followers are equally healthy.
/// </summary>
/// <param name="candidate">This node's candidate.</param>
/// <param name="afterLeaseDuration">The status once the outage has lasted one lease duration.</param>
internal sealed class StoreCheck(Candidate candidate, HealthStatus afterLeaseDuration) : IHealthCheck
{
    public static string NameOf(string election) => $"election {election}";

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var outage = candidate.Core.StoreOutage;
        if (candidate.Context.Health.IsStarved)
            return Task.FromResult(HealthCheckResult.Degraded(StoreHealth.StarvedPool));
        if (outage == TimeSpan.Zero)
            return Task.FromResult(CheckOwnership());
        var description = string.Create(
            CultureInfo.InvariantCulture,
            $"the {candidate.Store.Kind} store has been unavailable for {outage.TotalSeconds:0.0} s: " +
            $"{candidate.StoreError}");
        var isLong = candidate.Context.Health.ProvenOutage >= candidate.LeaseDuration;
        return Task.FromResult(new HealthCheckResult(isLong ? afterLeaseDuration : HealthStatus.Degraded, description));
    }

    private HealthCheckResult CheckOwnership()
    {
        if (candidate.Context.Environment?.Conflict is { } conflict)
            return HealthCheckResult.Degraded(conflict);

        var partitioned = candidate.Work.Workload.Partitions?.Nodes ?? [];
        var refused = partitioned
            .Where(node => node.Local.IsFencedOut)
            .Select(node => $"partitions of '{node.Service.Name}'")
            .ToList();
        if (candidate.Context.Node.LeaderLoop?.IsFencedOut == true)
            refused.Insert(0, "the leader");

        return refused.Count == 0
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Degraded(
                $"the writes of {string.Join(" and ", refused)} are refused, {ElectionLog.FencedOutAdvice}");
    }
}
