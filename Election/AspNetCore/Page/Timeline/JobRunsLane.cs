using System.ComponentModel;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.Timeline;

/// <summary>
/// The recorded runs of a job, aligned with the leadership timeline so that a missed run can be matched to a period
/// without a leader.
/// </summary>
/// <param name="Job">The name of the job.</param>
/// <param name="Runs">
/// The job's runs, oldest first, each with its left edge and width in percent of the timeline's width.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JobRunsLane(string Job, IReadOnlyList<(PastRun Run, double Left, double Width)> Runs)
{
    private const int MaxLanes = 8;
    private const double MinWidth = 0.3;

    /// <summary>
    /// Creates one timeline row for each of the first jobs that ran in the interval of <paramref name="lane"/>.
    /// </summary>
    public static IReadOnlyList<JobRunsLane> Create(IReadOnlyList<JobState> jobs, Lane lane) =>
    [
        .. jobs.Select(job => new JobRunsLane(job.Job,
        [
            .. job.LastRuns.Where(r => r.Started >= lane.From && r.Started <= lane.To).Select(r =>
            {
                var left = Math.Min(lane.Position(r.Started), 100 - MinWidth);
                var duration = TimeSpan.FromMilliseconds(
                    Math.Clamp(r.DurationMs ?? 0, 0, (lane.To - lane.From).TotalMilliseconds));
                return (r, left, Math.Max(MinWidth, lane.Position(r.Started + duration) - left));
            }),
        ])).Where(j => j.Runs.Count > 0).Take(MaxLanes),
    ];
}
