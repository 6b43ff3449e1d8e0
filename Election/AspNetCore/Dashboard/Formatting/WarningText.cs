using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;
using AspireElection.Migrations;

namespace AspireElection.Dashboard.Formatting;

/// <summary>Words the warnings of an election that has a leader. Each job's name links to its page.</summary>
internal static class WarningText
{
    private const int MaxNames = 2;

    /// <summary>A node can begin to migrate before its first heartbeat has been read.</summary>
    private static readonly TimeSpan TimeToJoin = TimeSpan.FromSeconds(30);

    /// <summary>Returns no parts if there is nothing to warn about.</summary>
    public static List<TextPart> Describe(MonitorSnapshot snapshot, DateTimeOffset now)
    {
        var problems = snapshot.FindProblems(now);
        var jobs = problems.FindAll(work => !work.IsPartitioned);
        var failed = NamesOf(jobs.Where(HasFailed));
        var overdue = NamesOf(jobs.Where(job => job.Has(ProblemReason.Overdue)));
        var partitioned = NamesOf(problems.Where(work => work.IsPartitioned));
        var reported = StatusSummary.GetReports(snapshot, now).Select(report => report.Job).Concat(NamesOf(jobs))
            .Except([.. failed, .. overdue, .. partitioned]).ToList();
        var unresponsive = FindUnresponsiveNodes(snapshot, now).Select(node => new TextPart(node));
        List<TextPart> parts = [];
        var alsoOverdue = failed.TrueForAll(overdue.Contains) ? $" and{IsOverdue(failed)}" : "";
        var onlyOverdue = overdue.Except(failed).ToList();
        Add(failed.Count == 1 ? "the job " : "the jobs ", Link(failed), $" failed{alsoOverdue}");
        Add("", Link(onlyOverdue), IsOverdue(onlyOverdue));
        Add("the partitions of ", Link(partitioned), " need attention");
        Add("", Link(reported), reported.Count == 1 ? " needs attention" : " need attention");
        Add("", [.. unresponsive], " stopped sending heartbeats");
        return parts;

        List<TextPart> Link(List<string> names) =>
            names.ConvertAll(job => new TextPart(job, PageLinks.Job(snapshot.Election, job)));

        void Add(string before, List<TextPart> names, string after)
        {
            if (names.Count > 0)
                parts.AddRange([new(parts.Count == 0 ? before : $" and {before}"), .. List(names), new(after)]);
        }
    }

    /// <summary>
    /// Explains migrations that failed or were running on a node that is not a member, or returns null. The warning
    /// itself stays, because a node in a crash loop is also absent most of the time.
    /// </summary>
    public static string? DescribeAbandonedMigrations(MonitorSnapshot snapshot, DateTimeOffset now)
    {
        var showsWarnings = snapshot is { IsComplete: true, Outage: null, Leader: not null };
        if (!showsWarnings || snapshot.AwaitsHeartbeats(now))
            return null;

        var migrations = snapshot.Jobs.FirstOrDefault(job => job.Job == MigrationJob.JobName);
        if (migrations?.LastNode is not { } node || snapshot.Members.Any(member => member.Id.NodeId == node))
            return null;

        var hasFailed = HasFailed(snapshot.Assess(migrations, now));
        var isStuck = migrations.Status == LeaderJobStatus.Running && now - migrations.LastRun > TimeToJoin;
        if (!hasFailed && !isStuck)
            return null;

        var outcome = hasFailed ? "failed" : "did not finish";
        return $"The migrations of {snapshot.Election} {outcome} on {node}, which is no longer running, or cannot " +
            "reach the store. If its rollout was undone, run the migrations again to clear this message.";
    }

    private static bool HasFailed(JobStanding job) => job.Has(ProblemReason.Failed) || job.Has(ProblemReason.Failing);

    /// <summary>A restarted node is responsive even if its previous incarnation is still listed.</summary>
    private static IEnumerable<string> FindUnresponsiveNodes(MonitorSnapshot snapshot, DateTimeOffset now)
    {
        var nodes = snapshot.Members.ToLookup(member => snapshot.IsUnresponsive(member, now), m => m.Id.NodeId);
        return nodes[true].Except(nodes[false]);
    }

    private static string IsOverdue(List<string> jobs) => jobs.Count == 1 ? " is overdue" : " are overdue";

    private static List<string> NamesOf(IEnumerable<JobStanding> standings) => [.. standings.Select(work => work.Job)];

    private static List<TextPart> List(List<TextPart> names) => names.Count switch
    {
        1 => names,
        MaxNames => [names[0], new(" and "), names[1]],
        _ => [names[0], new(", "), names[1], new($" and {names.Count - MaxNames} more")],
    };
}
