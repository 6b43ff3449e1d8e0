using System.ComponentModel;
using System.Globalization;
using AspireElection.Dashboard.Timeline;
using AspireElection.Hosting;

namespace AspireElection.Dashboard;

/// <summary>
/// Builds the election page's links. They are relative, because an application can map the page to any path.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PageLinks
{
    public const string IncidentPath = "incident.md";
    public const string PartitionsPath = "partitions.txt";

    /// <summary>Returns the link to the live view of the election page.</summary>
    public static string LiveView(TimelineRange range) =>
        range == TimelineRange.Default ? "./" : $"./?range={range.Name}";

    /// <summary>
    /// Returns the link to the current view with another timeline range, anchored at one election's timeline.
    /// </summary>
    public static string WithRange(PageView view, TimelineRange range, string election) =>
        (view.At is { } at ? AtTime(at, view.Election, range) : $"./?range={range.Name}") + $"#timeline-{election}";

    /// <summary>Returns the link to the state of the elections at a past time.</summary>
    public static string AtTime(DateTimeOffset at, string? election, TimelineRange range) =>
        $"./?at={FormatTime(at)}"
        + (election is null ? "" : $"&election={Uri.EscapeDataString(election)}")
        + (range == TimelineRange.Default ? "" : $"&range={range.Name}");

    /// <summary>Returns the link to the incident summary of the leader change that started a term.</summary>
    public static string Incident(string election, long term) =>
        $"{IncidentPath}?election={Uri.EscapeDataString(election)}&term={term.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>Returns the link to the page of a job, a service or partitioned work.</summary>
    public static string Job(string election, string job) => AppHostProtocol.JobPageLink(election, job);

    /// <summary>Returns the link to the list of all partitions of a service.</summary>
    public static string Partitions(string election, string service) =>
        $"{PartitionsPath}?election={Uri.EscapeDataString(election)}&service={Uri.EscapeDataString(service)}";

    /// <summary>
    /// Formats a time for a link, rounded up to the millisecond. Rounding down would make the link to a leader change
    /// show a time before that change.
    /// </summary>
    private static string FormatTime(DateTimeOffset at) => at.UtcDateTime
        .AddTicks(
            (TimeSpan.TicksPerMillisecond - at.UtcTicks % TimeSpan.TicksPerMillisecond) % TimeSpan.TicksPerMillisecond)
        .ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture);
}
