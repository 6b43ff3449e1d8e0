using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Access;
using AspireElection.Dashboard.Components.Commands;
using AspireElection.Dashboard.FailoverTests;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using Microsoft.AspNetCore.Mvc;

namespace AspireElection.Dashboard.Commands;

/// <summary>Serves the forms of job commands and failover tests, and checks and dispatches their submissions.</summary>
/// <remarks>
/// The path, the fields, and the IDs and classes in the markup say "drill". They must not change, because during a
/// rolling update, an open page can reach a replica of another release. For the same reason, no secret of this process
/// can be required: the policy and the request's origin decide.
/// </remarks>
internal static class CommandEndpoints
{
    /// <summary>The path that serves the command forms (GET) and accepts their submissions (POST).</summary>
    public const string FormPath = "/drills";

    /// <summary>
    /// The path that checks a submission without running it, and responds with its confirmation or refusal. It is
    /// separate from <see cref="FormPath"/>, so that a replica of an earlier release cannot run the command instead.
    /// </summary>
    public const string PreviewPath = "/confirm";

    /// <summary>The HTML ID of the table of results, to which a form submission redirects.</summary>
    public const string ResultsId = "drills";

    private const string ScriptHeader = "Election-Admin";
    private const int MaxFormBytes = 16 * 1024;

    private const string CrossOrigin =
        "The form was not sent from this page's origin. If a proxy replaces the Host header, it must set " +
        "X-Forwarded-Host.";

    public static void MapCommands(this RouteGroupBuilder group, ElectionPage page)
    {
        group.MapGet($"/{Scorecards.Path}", (HttpContext http) => FailoverTestEndpoint.GetScorecard(http, page));
        group.MapGet(FormPath, PageEndpoints.ToDelegate(http => GetFormsAsync(http, page)));
        group.MapPost(FormPath, PageEndpoints.ToDelegate(http => RunAsync(http, page, isPreview: false)))
            .WithMetadata(new RequestSizeLimitAttribute(MaxFormBytes));
        group.MapPost(PreviewPath, PageEndpoints.ToDelegate(http => PreviewAsync(http, page)))
            .WithMetadata(new RequestSizeLimitAttribute(MaxFormBytes));
    }

    /// <summary>Whether the page's script submitted the form. It uses fetch and needs no redirect.</summary>
    public static bool IsFromScript(HttpContext http) => http.Request.Headers.ContainsKey(ScriptHeader);

    /// <summary>Creates a response without a result, which leads a browser without JavaScript to a link.</summary>
    public static IResult Done(HttpContext http, string link) =>
        IsFromScript(http) ? Results.NoContent() : new SeeOther(link);

    private static async Task<IResult> GetFormsAsync(HttpContext http, ElectionPage page)
    {
        http.Response.Headers.CacheControl = "no-store";
        var isAdmin = !RequestOrigin.IsCrossOrigin(http.Request) && await page.IsAdminAsync(http);
        // A refusal also has the section, so that an open page replaces its buttons with the remedy.
        return await page.RenderAsync<CommandsSection>(
            isAdmin ? StatusCodes.Status200OK : StatusCodes.Status403Forbidden,
            (nameof(CommandsSection.Range), RangeOf(http.Request.Query["range"])),
            (nameof(CommandsSection.IsAdmin), isAdmin));
    }

    private static async Task<IResult> PreviewAsync(HttpContext http, ElectionPage page)
    {
        // A page that shows an error repeats this request every few seconds.
        PageEndpoints.DropTrace(http);
        using var untraced = Untraced.Start("preview");
        return await RunAsync(http, page, isPreview: true);
    }

    private static async Task<IResult> RunAsync(HttpContext http, ElectionPage page, bool isPreview)
    {
        if (RequestOrigin.IsCrossOrigin(http.Request))
            return await page.RejectAsync(StatusCodes.Status403Forbidden, CrossOrigin);
        if (!await page.IsAdminAsync(http))
            return await page.RejectAsync(
                StatusCodes.Status403Forbidden, "Commands require admin access to the election page.");
        if (!http.Request.HasFormContentType)
            return await page.RejectAsync(StatusCodes.Status415UnsupportedMediaType, "A command must be a form.");

        var form = await http.Request.ReadFormAsync(http.RequestAborted);
        var range = RangeOf(form[CommandSubmission.RangeField]);
        var returnUrl = PageLinks.LiveView(range);
        if (await ReadAsync(form, page) is not { } submission)
            return await page.RejectAsync(
                StatusCodes.Status400BadRequest,
                "The selected election, test, job or member no longer exists. Reload the page.",
                returnUrl);
        if (submission.Error is { } error)
            return await page.RejectAsync(StatusCodes.Status400BadRequest, error, submission.GetReturnUrl(range));
        if (!isPreview && submission.IsDuplicate(page.Get<FormNonces>()))
            return Done(http, submission.IsFromJobPage ? submission.Job!.Link : $"{returnUrl}#{ResultsId}");

        if (submission.Job is not null)
            return await JobCommandEndpoint.RunAsync(http, page, submission, range, isPreview);

        return isPreview
            ? FailoverTestEndpoint.Preview(page, submission)
            : await FailoverTestEndpoint.RunAsync(http, page, submission, range);
    }

    private static async Task<CommandSubmission?> ReadAsync(IFormCollection form, ElectionPage page)
    {
        var monitors = page.Get<ElectionMonitors>();
        var now = page.Get<TimeProvider>().GetUtcNow();
        if (CommandSubmission.Read(form, monitors.Snapshots, now) is { } submission)
            return submission;

        // The replica that rendered the form may know of a job or member that this one has not read yet.
        await monitors.RefreshAsync(form[CommandSubmission.ElectionField]);
        return CommandSubmission.Read(form, monitors.Snapshots, now);
    }

    private static TimelineRange RangeOf(string? name) => TimelineRange.Find(name) ?? TimelineRange.Default;
}
