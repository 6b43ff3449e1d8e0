using AspireElection.Jobs;
using AspireElection.Timing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Hosting;

/// <summary>A health check that is degraded while <see cref="WorkHealth"/> finds a problem.</summary>
/// <param name="controller">Holds the work of the election.</param>
/// <param name="clock">The clock that limits the wait for the store.</param>
/// <param name="isForPartitions">Selects the problems of partitions, other than those of late runs.</param>
internal sealed class WorkCheck(WorkloadController controller, TimeProvider clock, bool isForPartitions) : IHealthCheck
{
    /// <summary>Kubernetes gives a probe one second by default, and a slow store must not fail it.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(300);

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (controller.Workload.Monitor is not { } monitor)
            return HealthCheckResult.Healthy();
        if (!isForPartitions)
            await monitor.RefreshAsync().CompletesWithinAsync(MaxWait, clock, cancellationToken);
        var problems = string.Join(
            ' ',
            from job in monitor.GetStandings()
            from problem in job.Problems
            let isLate = problem.Reason is ProblemReason.Overdue or ProblemReason.Hung
            where isForPartitions == (job.IsPartitioned && !isLate)
            select problem.Text);
        return problems.Length == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(problems);
    }
}
