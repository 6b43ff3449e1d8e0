using System.Diagnostics.Metrics;
using AspireElection.Jobs;

namespace AspireElection.Telemetry;

/// <summary>Defines the instruments that report, on every node, whether jobs succeed when they should.</summary>
internal static class JobGauges
{
    /// <param name="meter">The library's meter.</param>
    /// <param name="getNodes">Returns the running candidates.</param>
    public static void Create(Meter meter, Func<ElectionTelemetry[]> getNodes)
    {
        // A past success remains true, whereas a zero would report that the last one was in 1970.
        meter.CreateObservableGauge(
            "election.job.last_success",
            () => Observe(getNodes(), job => job.LastSuccess?.ToUnixTimeMilliseconds() / 1000.0, times => times.Min()),
            "s",
            "Unix time at which the job last succeeded");
        meter.CreateResettingGauge(
            "election.job.overdue",
            () => Observe<double>(getNodes(), job => job.Overdue.TotalSeconds, times => times.Max()),
            "s",
            "Time for which a due success of the job has been missing beyond its grace period, or 0");
        meter.CreateResettingGauge(
            "election.partitions.overdue",
            () => Observe<long>(getNodes(), job => job.OverduePartitions, counts => counts.Sum()),
            "{partition}",
            "Number of this node's partitions whose job is overdue");
    }

    /// <summary>Jobs of the same name in elections that are not tagged with their name are aggregated.</summary>
    private static List<Measurement<T>> Observe<T>(
        ElectionTelemetry[] nodes, Func<JobStanding, T?> getValue, Func<IEnumerable<T>, T> aggregate)
        where T : struct
    {
        var monitors = nodes.Select(node => (Node: node, node.Candidate.JobClient.Workload.Monitor)).ToList();
        // A callback cannot be asynchronous, and states from the previous collection would be a minute old.
        Task.WhenAll(monitors.Select(each => each.Monitor?.RefreshAsync() ?? Task.CompletedTask))
            .Wait(JobMonitor.MaxWait);
        return
        [
            .. from each in monitors
               from job in each.Monitor?.GetStandings() ?? []
               let value = getValue(job)
               where value is not null
               let node = each.Node
               let election = node.TagsElectionName ? node.Candidate.Election : null
               group (Node: node, Value: value.Value) by (election, node.Store, node.Candidate.Id.NodeId, job.Job)
               into same
               select new Measurement<T>(
                   aggregate(same.Select(each => each.Value)),
                   same.First().Node.CreateTags("election.job", same.Key.Job)),
        ];
    }
}
