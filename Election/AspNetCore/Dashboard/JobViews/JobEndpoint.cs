using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Components;
using AspireElection.Dashboard.Components.Jobs;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.JobViews;

/// <summary>Serves the page of one job.</summary>
internal static class JobEndpoint
{
    public static void MapJobPage(this RouteGroupBuilder group, ElectionPage page) =>
        group.MapGet("/job", PageEndpoints.ToDelegate(http => RenderAsync(http, page)));

    private static async Task<IResult> RenderAsync(HttpContext http, ElectionPage page)
    {
        // An open page requests itself every two seconds.
        PageEndpoints.DropTrace(http);
        using var untraced = Untraced.Start("job page");
        var monitors = page.Get<ElectionMonitors>();
        string? election = http.Request.Query[CommandSubmission.ElectionField];
        string? name = http.Request.Query[CommandSubmission.JobField];
        await monitors.RecordViewAsync();
        var isAdmin = await page.IsAdminAsync(http);
        var receipt = isAdmin ? await CommandReceipt.ReadAsync(http, page) : null;
        // The replica that rendered the link may know of a job that this one has not read yet.
        if (FindSnapshot()?.HasJob(name) == false)
            await monitors.RefreshAsync(election);

        var snapshot = FindSnapshot();
        var now = page.Get<TimeProvider>().GetUtcNow();
        var job = snapshot is null ? null : JobLine.Find(snapshot, name, now);
        if (job is null)
            return await RejectAsync(page, snapshot);

        var runs = await page.Get<JobRunsReader>().ReadAsync(job);
        return await page.RenderAsync<JobPage>(
            StatusCodes.Status200OK,
            (nameof(JobPage.Snapshot), snapshot),
            (nameof(JobPage.Job), job.WithCountsOf(runs)),
            (nameof(JobPage.Runs), runs),
            (nameof(JobPage.Now), now),
            (nameof(JobPage.IsAdmin), isAdmin),
            (nameof(JobPage.Receipt), receipt?.Text));

        MonitorSnapshot? FindSnapshot() => monitors.Snapshots.FirstOrDefault(each => each.Election == election);
    }

    /// <summary>The response does not repeat the query, so that a link cannot put arbitrary text on the page.</summary>
    private static Task<IResult> RejectAsync(ElectionPage page, MonitorSnapshot? snapshot)
    {
        var (status, message) = snapshot is { Outage: not null } or { IsComplete: false }
            ? (StatusCodes.Status503ServiceUnavailable, "The job cannot be read, because the store is unavailable.")
            : (StatusCodes.Status404NotFound, "This page has no job with this 'election' and 'job'.");
        return page.RenderAsync<ErrorPage>(
            status, (nameof(ErrorPage.Message), message), (nameof(ErrorPage.ReturnUrl), "./"));
    }
}
