using AspireElection.Jobs;
using AspireElection.Stores;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Hosting;

/// <summary>A health check that is degraded while this node leads and one of its hosted services is down.</summary>
internal sealed class WorkCheck(Candidate candidate) : IHealthCheck
{
    private static readonly TimeSpan MaxStartTime = TimeSpan.FromMinutes(1);

    public static string NameOf(string election) => $"election {election} jobs";

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var workers = candidate.JobClient.Workload.Leader is { IsPlanned: true } leader ? leader.Workers : [];
        var problems = workers.Where(worker => worker.Definition is ServiceDefinition)
            .Select(worker => (worker.Definition.Name, Error: worker.Error ?? DescribeSlowStart(worker)))
            .Where(service => service.Error is not null)
            .Select(service => $"The service '{service.Name}' is not running: {UntrustedText.Line(service.Error)}")
            .ToList();
        return Task.FromResult(
            problems.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join(" ", problems)));
    }

    private string? DescribeSlowStart(Worker worker) =>
        worker.StartingSince is { } since && candidate.Context.Clock.GetElapsedTime(since) > MaxStartTime
            ? "its start has taken more than a minute, or waits for another service or an earlier instance."
            : null;
}
