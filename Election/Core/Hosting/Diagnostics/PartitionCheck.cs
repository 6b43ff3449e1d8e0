using System.Globalization;
using AspireElection.Partitions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Hosting;

/// <summary>
/// A health check that is degraded while partitions cannot run: they have failed on this node, no node has room for
/// them, the key source fails, or this node's build has another count.
/// </summary>
internal sealed class PartitionCheck(Candidate candidate) : IHealthCheck
{
    public static string NameOf(string election) => $"election {election} partitions";

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var problems = (candidate.Work.Workload.Partitions?.Nodes ?? [])
            .SelectMany(node => ProblemsOf(node).Select(problem => $"'{node.Service.Name}': {problem}"))
            .ToList();
        return Task.FromResult(
            problems.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join(" ", problems)));
    }

    private static IEnumerable<string> ProblemsOf(PartitionNode node)
    {
        if (!node.IsCurrent && node.Service.Context.Health is { Error: not null, IsStarved: false })
            yield return "The store is unavailable, so partitions stop when their leases expire.";
        var failed = node.Local.GetStates().Count(state => state.HasFailed());
        if (failed > 0)
            yield return string.Create(CultureInfo.InvariantCulture, $"{failed} of this node's partitions failed.");
        var problems = node.Error is { } error
            ? [$"This node cannot acquire its partitions: {error.TrimEnd('.')}."]
            : node.Map.Problems;
        foreach (var problem in problems)
            yield return problem;
    }
}
