using System.ComponentModel;
using AspireElection.Dashboard.JobViews;
using AspireElection.Jobs;
using AspireElection.Migrations;

namespace AspireElection.Dashboard.Timeline;

/// <summary>
/// The past and current runs of a job, aligned with the leadership timeline so that a missed run can be matched to a
/// period without a leader.
/// </summary>
/// <param name="Job">The name of the job.</param>
/// <param name="Runs">
/// The job's runs, oldest first, each with its left edge and width in percent of the timeline's width.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JobRunsLane(string Job, IReadOnlyList<(PastRun Run, double Left, double Width)> Runs)
{
    private const double MinWidth = 0.3;
    private const string Running = "running";

    /// <summary>The time before which the job's runs are no longer kept, or null if the lane has them all.</summary>
    internal DateTimeOffset? KeptSince { get; private init; }

    /// <summary>
    /// Creates one timeline row for each job that ran, or may have, in the interval of <paramref name="lane"/>. Failed
    /// jobs come first, and then those with an unsuccessful run in it.
    /// </summary>
    public static IReadOnlyList<JobRunsLane> Create(IReadOnlyList<JobState> jobs, Lane lane) =>
        Create(jobs, lane, lostUntil: null);

    /// <param name="jobs">The jobs.</param>
    /// <param name="lane">The leadership timeline.</param>
    /// <param name="lostUntil">The start of the first term after the store lost its data, or null.</param>
    internal static IReadOnlyList<JobRunsLane> Create(
        IReadOnlyList<JobState> jobs, Lane lane, DateTimeOffset? lostUntil) =>
    [
        .. from job in jobs
        let runs = ListRuns(job, lane).Where(run => EndOf(run, lane) >= lane.From && run.Started <= lane.To).ToList()
        let keptSince = FindKeptSince(job.LastRuns, lane, lostUntil)
        where runs.Count > 0 || keptSince is not null
        orderby JobFailure.Of(job) is null, runs.TrueForAll(IsHealthy), runs.Count == 0
        select new JobRunsLane(job.Job, runs.ConvertAll(run => Place(run, lane))) { KeptSince = keptSince },
    ];

    private static DateTimeOffset? FindKeptSince(IReadOnlyList<PastRun> runs, Lane lane, DateTimeOffset? lostUntil)
    {
        if (runs.Count < PastRun.Kept)
            return lostUntil > lane.From && runs.All(run => run.Started >= lostUntil) ? lostUntil : null;

        // The last attempt is kept even if later retries and misses have been dropped.
        var oldest = ReferenceEquals(runs[0], PastRun.LastAttemptOf(runs)) ? runs[1] : runs[0];
        return oldest.Started > lane.From ? oldest.Started : null;
    }

    private static bool IsHealthy(PastRun run) =>
        run.Outcome is PastRun.Done or PastRun.Stopped or PastRun.GivenUp or Running;

    private static IEnumerable<PastRun> ListRuns(JobState job, Lane lane)
    {
        if (job is not { Status: LeaderJobStatus.Running, LastRun: { } started, LastNode: { } node })
            return job.LastRuns;

        var current = new PastRun { Started = started, Node = node, Term = job.LastTerm, Outcome = Running };
        // Migrations have a separate lease, whose terms are not on the timeline.
        if (job.Job == MigrationJob.JobName && lane.Segments is [.., var latest] && latest.To > started)
            current = current with { DurationMs = (latest.To - started).TotalMilliseconds };

        return job.LastRuns.Append(current);
    }

    private static (PastRun Run, double Left, double Width) Place(PastRun run, Lane lane)
    {
        var left = Math.Min(lane.Position(run.Started), 100 - MinWidth);
        var right = lane.Position(EndOf(run, lane));
        return (run, left, Math.Max(MinWidth, right - left));
    }

    /// <summary>A run that is in progress, or whose node was killed, lasts as long as its term.</summary>
    private static DateTimeOffset EndOf(PastRun run, Lane lane)
    {
        if (run is not { Outcome: PastRun.Interrupted or Running, DurationMs: null })
            return run.Ended ?? run.Started;

        var term = lane.Segments.LastOrDefault(segment => segment.Kind == SegmentKind.Led && segment.Term == run.Term);
        return term?.To > run.Started ? term.To : run.Started;
    }
}
