using System.Globalization;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Incidents;

/// <summary>Serves the incident summary of the transition that started a given term, or of the latest one.</summary>
internal static class IncidentExport
{
    public static void MapIncidentExport(this RouteGroupBuilder group, ElectionPage page) =>
        group.MapGet($"/{PageLinks.Incident}", (HttpContext http) => Export(http, page.Get<Watches>(), page.Get<TimeProvider>()));

    private static IResult Export(HttpContext http, Watches watches, TimeProvider clock)
    {
        http.Response.Headers.CacheControl = "no-store";
        var snapshots = watches.Snapshots;
        var named = (string?)http.Request.Query["election"];
        if ((string.IsNullOrEmpty(named) ? snapshots[0] : snapshots.FirstOrDefault(p => p.Election == named)) is not { } snapshot)
            return Line($"Unknown election. This page shows: {string.Join(", ", snapshots.Select(p => p.Election))}", StatusCodes.Status404NotFound);
        var told = (string?)http.Request.Query["term"];
        if (Term(told) is not { } term)
            return Line("The 'term' parameter must be a term number. Omit it to export the latest leader change.", StatusCodes.Status400BadRequest);
        if (snapshot.History.Count == 0 && snapshot.HistoryTrouble is { } trouble)
            return Line($"The history of {snapshot.Election} is unavailable: {trouble}", StatusCodes.Status503ServiceUnavailable);
        var course = Course.Of(snapshot, clock);
        if (course.Transitions.LastOrDefault(t => term < 0 || t.Transition.Term == term) is not { } placed)
        {
            var what = term < 0 ? "no leader changes" : $"no leader change for term {term}";
            return Line($"The history of {snapshot.Election} contains {what}.", StatusCodes.Status404NotFound);
        }

        return Results.Text(IncidentReport.Of(snapshot, placed, course, clock.GetUtcNow()), "text/markdown; charset=utf-8");
    }

    /// <summary>Parses the term parameter. Returns -1 if it is absent and null if it is invalid.</summary>
    private static long? Term(string? text) => string.IsNullOrEmpty(text) ? -1
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var term) ? term : null;

    private static IResult Line(string text, int status) => Results.Text(text, "text/plain; charset=utf-8", statusCode: status);
}
