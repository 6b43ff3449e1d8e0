using System.Globalization;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Incidents;

/// <summary>
/// Serves the incident summary of the leader change that started a given term, or of the latest leader change.
/// </summary>
internal static class IncidentExport
{
    public static void MapIncidentExport(this RouteGroupBuilder group, ElectionPage page) =>
        group.MapGet(
            $"/{PageLinks.IncidentPath}",
            PageEndpoints.ToDelegate(http =>
                ExportAsync(http, page.Get<ElectionMonitors>(), page.Get<TimeProvider>())));

    private static async Task<IResult> ExportAsync(HttpContext http, ElectionMonitors monitors, TimeProvider clock)
    {
        http.Response.Headers.CacheControl = "no-store";
        var snapshots = monitors.Snapshots;
        var election = (string?)http.Request.Query["election"];
        if ((string.IsNullOrEmpty(election) ? snapshots[0] : snapshots.FirstOrDefault(p => p.Election == election))
            is not { } snapshot)
            return PlainText(
                $"Unknown election. This page shows: {string.Join(", ", snapshots.Select(p => p.Election))}",
                StatusCodes.Status404NotFound);
        var termText = (string?)http.Request.Query["term"];
        if (ParseTerm(termText) is not { } term)
            return PlainText(
                "The 'term' parameter must be a term number. Omit it to export the latest leader change.",
                StatusCodes.Status400BadRequest);
        // Partitions are read only while the page has viewers, and a script that exports is the only one.
        if (snapshot.Outage is null)
        {
            await monitors.RefreshAsync(snapshot.Election);
            snapshot = monitors.SnapshotOf(snapshot.Election);
        }

        if (snapshot.History.Count == 0 && snapshot.HistoryError is { } error)
            return PlainText(
                $"The history of {snapshot.Election} is unavailable: {error}", StatusCodes.Status503ServiceUnavailable);
        var timeline = LeadershipTimeline.Build(snapshot, clock);
        if (timeline.Transitions.LastOrDefault(t => term < 0 || t.Transition.Term == term) is not { } placed)
        {
            var missing = term < 0 ? "no leader changes" : $"no leader change for term {term}";
            return PlainText($"The history of {snapshot.Election} contains {missing}.", StatusCodes.Status404NotFound);
        }

        return Results.Text(
            IncidentReport.Format(snapshot, placed, timeline, clock.GetUtcNow()), "text/markdown; charset=utf-8");
    }

    /// <summary>Parses the term in the query string. Returns -1 if it is absent and null if it is invalid.</summary>
    private static long? ParseTerm(string? text)
    {
        if (string.IsNullOrEmpty(text))
            return -1;
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var term) ? term : null;
    }

    private static IResult PlainText(string text, int status) =>
        Results.Text(text, "text/plain; charset=utf-8", statusCode: status);
}
