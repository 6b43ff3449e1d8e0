using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Hosting;

/// <summary>
/// A health check that is degraded while a job is overdue, or this node leads and one of its hosted services is down.
/// </summary>
internal sealed class WorkCheck(Candidate candidate) : IHealthCheck
{
    private static readonly TimeSpan MaxStartTime = TimeSpan.FromMinutes(1);

    /// <summary>Kubernetes gives a probe one second by default, and a slow store must not fail it.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(300);

    public static string NameOf(string election) => $"election {election} jobs";

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var slots = candidate.Work.Workload.Leader is { IsPlanned: true } leader ? leader.Slots : [];
        var problems = slots.Select(slot => slot.Current).OfType<SupervisedService>()
            .Select(service => (service.Name, Error: service.Error ?? DescribeSlowStart(service)))
            .Where(service => service.Error is not null)
            .Select(service => $"The service '{service.Name}' is not running: {UntrustedText.Line(service.Error)}")
            .ToList();
        if (candidate.Work.Workload.Monitor is { } monitor)
        {
            await monitor.RefreshAsync().CompletesWithinAsync(MaxWait, candidate.Context.Clock, cancellationToken);
            problems.AddRange(monitor.GetStandings().Where(job => job.Overdue > TimeSpan.Zero).Select(Describe));
        }

        return problems.Count == 0
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Degraded(string.Join(" ", problems));
    }

    private static string Describe(JobStanding job) =>
        FormattableString.Invariant($"The job '{job.Job}' is overdue by {Math.Ceiling(job.Overdue.TotalSeconds)} s") +
        (job.OverduePartitions is { } count ? FormattableString.Invariant($" in {count} partitions here.") : ".");

    private string? DescribeSlowStart(SupervisedService service) =>
        service.StartingSince is { } since && candidate.Context.Clock.GetElapsedTime(since) > MaxStartTime
            ? "its start has taken more than a minute, or waits for another service or an earlier instance."
            : null;
}
