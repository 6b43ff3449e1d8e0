using AspireElection.Dashboard.Formatting;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.JobViews;

/// <summary>The lines that the jobs table shows, those that it collapses, and the number that it omits.</summary>
internal sealed record JobSelection(List<JobLine> Visible, List<JobLine> Collapsed, int Omitted)
{
    private const int PreferredLines = 10;

    /// <summary>Bounds the page, which is rendered every second.</summary>
    private const int MaxLines = 500;

    /// <param name="lines">All lines, ordered by name.</param>
    public static JobSelection Of(List<JobLine> lines)
    {
        var ranked = lines.OrderBy(RankOf).Take(MaxLines).ToList();
        var count = Math.Max(PreferredLines, ranked.Count(line => line.NeedsAttention));
        return new(Arrange(ranked.Take(count)), Arrange(ranked.Skip(count)), lines.Count - ranked.Count);
    }

    /// <summary>Counts the collapsed jobs, and those among them that are paused or have unfinished runs.</summary>
    public string DescribeCollapsed()
    {
        var paused = Collapsed.Count(line => line.State.IsPaused);
        var unfinished = Collapsed.Count(line => line.Unfinished > 0);
        return $"{DisplayFormat.Count(Collapsed.Count, "more job", "more jobs")} without problems" +
            (paused > 0 ? $", {paused} paused" : "") +
            (unfinished > 0 ? $", {unfinished} with unfinished runs" : "");
    }

    private static int RankOf(JobLine line) => line switch
    {
        { NeedsAttention: true } => 0,
        { State.Status: LeaderJobStatus.Removed } => 3,
        { State.IsPaused: true } or { Unfinished: > 0 } => 1,
        // The unfinished runs of a partitioned job may not have been counted yet.
        { IsPartitioned: true, IsService: false } => 1,
        _ => 2,
    };

    /// <summary>Pausing a visible job does not move its line, because a second click would then hit another.</summary>
    private static List<JobLine> Arrange(IEnumerable<JobLine> lines) =>
        [.. lines.OrderBy(line => !line.NeedsAttention).ThenBy(line => line.Name, StringComparer.Ordinal)];
}
