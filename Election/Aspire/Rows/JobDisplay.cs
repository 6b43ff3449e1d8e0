using System.Globalization;
using AspireElection.Hosting;
using static System.FormattableString;

namespace AspireElection.Resources;

/// <summary>Formats a job for its row, and its runs for the row's console log.</summary>
internal static class JobDisplay
{
    private const int MaxPreviewLength = 160;
    private const int MaxNames = 5;

    private static readonly TimeSpan MinShownInterval = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Whether a job's times change so rarely that its row can show them. Aspire publishes a row only if it has
    /// changed, and its dashboard then rebuilds the open menu, which loses a click that is on its way.
    /// </summary>
    public static bool ShowsTimes(JobReport job, DateTimeOffset now) =>
        job.NextRun is not { } next || next - (job.LastRun ?? now) >= MinShownInterval;

    /// <summary>Aspire reserves "Waiting" for a resource whose dependencies have not started.</summary>
    public static string State(JobReport job, string? problem) => job.Status switch
    {
        "Waiting" or "Done" when problem is not null => "Stalled",
        "Waiting" => job.NextRun is null ? "Idle" : "Scheduled",
        var status => status,
    };

    /// <summary>
    /// The column is narrow, so what needs attention comes first. It includes the state, for which the Aspire dashboard
    /// shows only a dot.
    /// </summary>
    public static string Summary(JobReport job, string? problem, DateTimeOffset now)
    {
        var text = problem is null || job.Status == "Failed" ? job.Error ?? problem : problem;
        var format = job.NextRun - now < TimeSpan.FromDays(1) ? "HH:mm:ss" : "MMM d, HH:mm";
        var next = ShowsTimes(job, now) ? Time(job.NextRun, format) : null;
        string?[] parts =
        [
            State(job, problem),
            text?.Length > MaxPreviewLength ? $"{text[..MaxPreviewLength]}…" : text,
            job.Detail,
            job.Schedule,
            next is null ? null : $"next {next}",
            job.Node is null ? null : $"on {job.Node}",
        ];
        return string.Join(" · ", parts.OfType<string>());
    }

    public static ResourcePropertySnapshot[] Properties(JobReport job, DateTimeOffset now) =>
    [
        Row.Property("election.job.status", "Status", job.Status),
        Row.Property("election.job.schedule", "Schedule", job.Schedule),
        Row.Property("election.job.node", "Node", job.Node),
        Row.Property("election.job.detail", "Detail", job.Detail),
        Row.Property(
            "election.job.nextRun",
            "Next run",
            ShowsTimes(job, now) ? Time(job.NextRun, "yyyy-MM-dd HH:mm:ss zzz") : null),
        Row.Property("election.job.lastError", "Last error", job.Error),
    ];

    public static string Line(RunReport run, string replica)
    {
        var partition = run.Key is null ? "" : $"Partition '{run.Key}': ";
        var result = Invariant($"{run.Outcome} on {replica} after {run.Duration.TotalSeconds:0.###} s");
        var scheduled = run.ScheduledTime is { } time ? $", scheduled for {Iso(time)}" : "";
        var trace = run.TraceId is null ? "" : $", trace {run.TraceId}";
        var text = run.Text is null ? "" : $": {run.Text}";
        return partition + result + scheduled + trace + text;
    }

    /// <summary>Lists the jobs with their states, problems first, or returns null if none has been reported.</summary>
    public static string? List(ElectionState election)
    {
        var problems = election.Problems;
        var entries =
            from job in election.Jobs.Select(each => each.Job)
            let problem = problems.GetValueOrDefault(job.Name)
            orderby problem is null, job.Status != "Failed"
            select $"{job.Name}: {State(job, problem)}{(problem is null ? "" : " (unhealthy)")}";
        return string.Join(", ", entries) is { Length: > 0 } list ? list : null;
    }

    /// <summary>Names the jobs that have a problem, or returns null if none has.</summary>
    public static string? NameProblems(IReadOnlyList<string> jobs) => jobs.Count switch
    {
        0 => null,
        1 => $"{jobs[0]} has a problem",
        <= MaxNames => $"{string.Join(", ", jobs)} have problems",
        _ => Invariant($"{string.Join(", ", jobs.Take(MaxNames))} and {jobs.Count - MaxNames} more have problems"),
    };

    /// <summary>An occurrence keeps its offset, because its date in UTC may be another one.</summary>
    private static string Iso(DateTimeOffset time) =>
        time.Offset == TimeSpan.Zero ? Invariant($"{time:s}Z") : Invariant($"{time:s}{time:zzz}");

    private static string? Time(DateTimeOffset? time, string format) =>
        time?.ToLocalTime().ToString(format, CultureInfo.InvariantCulture);
}
