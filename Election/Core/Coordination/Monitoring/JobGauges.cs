using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using AspireElection.Jobs;

namespace AspireElection.Telemetry;

/// <summary>Defines the instruments that report, on every node, whether jobs succeed when they should.</summary>
internal static class JobGauges
{
    private static readonly ConditionalWeakTable<ElectionTelemetry, WorkloadController> s_controllers = [];

    /// <summary>Makes the instruments report a candidate's work while the candidate is running.</summary>
    public static void Register(ElectionTelemetry node, WorkloadController controller) =>
        s_controllers.AddOrUpdate(node, controller);

    public static void Create(Meter meter)
    {
        meter.CreateResettingGauge(
            "election.job.paused",
            () => Aggregate(
                from node in ElectionGauges.GetRunning()
                where node.Candidate.IsLeader
                from job in WorkloadOf(node).Leader?.Pauses ?? []
                select (node, job.Name, job.IsPaused ? 1L : 0L),
                paused => paused.Sum()),
            null,
            "1 if the job is paused, otherwise 0, reported only by the leader");
        meter.CreateResettingGauge(
            "election.job.unhealthy", ObserveProblems, null, "1 while a job or service has a problem, by reason");
        // A past success remains true, whereas a zero would report that the last one was in 1970.
        meter.CreateObservableGauge(
            "election.job.last_success",
            () => Observe(job => job.LastSuccess?.ToUnixTimeMilliseconds() / 1000.0, times => times.Min()),
            "s",
            "Unix time at which the job last succeeded. Read it per replica, not as a sum");
        meter.CreateResettingGauge(
            "election.job.overdue",
            () => Observe<double>(job => job.Overdue?.TotalSeconds, times => times.Max()),
            "s",
            "Time for which a due success of the job has been missing beyond its grace period, or 0");
        meter.CreateResettingGauge(
            "election.job.unfinished",
            () => Observe<long>(job => job.Unfinished, counts => counts.Sum()),
            "{occurrence}",
            "Number of cron occurrences that are listed as unfinished, for the job or this node's partitions");
        meter.CreateResettingGauge(
            "election.partitions.overdue",
            () => Observe<long>(job => job.OverduePartitions, counts => counts.Sum()),
            "{partition}",
            "Number of this node's partitions whose job is overdue");
    }

    private static Workload WorkloadOf(ElectionTelemetry node) =>
        s_controllers.TryGetValue(node, out var controller) ? controller.Workload : Workload.None;

    private static IEnumerable<Measurement<T>> Observe<T>(
        Func<JobStanding, T?> getValue, Func<IEnumerable<T>, T> aggregate)
        where T : struct => Aggregate(
            from each in GetStandings()
            let value = getValue(each.Standing)
            where value is not null
            select (each.Node, each.Standing.Job, value.Value),
            aggregate);

    private static IEnumerable<Measurement<long>> ObserveProblems() =>
        from each in GetStandings()
        from reason in each.Standing.Problems.Select(p => $"{p.Reason}".ToLowerInvariant()).DefaultIfEmpty("none")
        group (each.Node, each.Standing.Job, reason == "none" ? 0L : 1L) by reason into same
        from measurement in Aggregate(same, values => values.Max())
        select new Measurement<long>(measurement.Value, measurement.Tags.ToArray().Append(new("reason", same.Key)));

    private static IEnumerable<(ElectionTelemetry Node, JobStanding Standing)> GetStandings()
    {
        var nodes = ElectionGauges.GetRunning();
        // A callback cannot be asynchronous, and states from the previous collection would be a minute old.
        Task.WhenAll(nodes.Select(node => WorkloadOf(node).Monitor?.RefreshAsync() ?? Task.CompletedTask))
            .Wait(JobMonitor.MaxWait);
        return nodes.SelectMany(node => WorkloadOf(node).Monitor?.GetStandings() ?? [], ValueTuple.Create);
    }

    /// <summary>Jobs of the same name in elections that are not tagged with their name are aggregated.</summary>
    private static IEnumerable<Measurement<T>> Aggregate<T>(
        IEnumerable<(ElectionTelemetry Node, string Job, T Value)> values, Func<IEnumerable<T>, T> aggregate)
        where T : struct =>
        from each in values
        let election = each.Node.TagsElectionName ? each.Node.Candidate.Election : null
        group each by (election, each.Node.Store, each.Node.Candidate.Id.NodeId, each.Job) into same
        select new Measurement<T>(
            aggregate(same.Select(each => each.Value)), same.First().Node.CreateTags("election.job", same.Key.Job));
}
