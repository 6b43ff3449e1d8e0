using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Access;
using AspireElection.Dashboard.Components;
using AspireElection.Dashboard.Components.Commands;
using AspireElection.Dashboard.FailoverTests;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using Microsoft.AspNetCore.Mvc;

namespace AspireElection.Dashboard.Commands;

/// <summary>The endpoints of job commands and failover tests: the admin link, the forms and the scorecard.</summary>
/// <remarks>
/// The path, the fields, and the IDs and classes in the markup say "drill". They must not change, because during a
/// rolling update, an open page can reach a replica of another release.
/// </remarks>
internal static class CommandEndpoints
{
    /// <summary>The path of the admin link.</summary>
    public const string AdminPath = "/admin";

    /// <summary>The path that serves the command forms (GET) and accepts their submissions (POST).</summary>
    public const string FormPath = "/drills";

    /// <summary>The HTTP header in which the election page's script sends the admin key.</summary>
    public const string KeyHeader = "Election-Admin";

    /// <summary>The HTML ID of the table of results, to which a form submission redirects.</summary>
    public const string ResultsId = "drills";

    private const int MaxFormBytes = 16 * 1024;

    public static void MapCommands(this RouteGroupBuilder group, ElectionPage page)
    {
        if (page.Get<PageSettings>().Policy is null)
        {
            group.MapGet(AdminPath, PageEndpoints.ToDelegate(http => RedeemLinkAsync(http, page)));
            group.MapPost(AdminPath, PageEndpoints.ToDelegate(http => CreateLinkAsync(http, page)))
                .WithMetadata(new RequestSizeLimitAttribute(MaxFormBytes));
        }

        group.MapGet($"/{Scorecards.Path}", (HttpContext http) => GetScorecard(http, page));
        group.MapGet(FormPath, PageEndpoints.ToDelegate(http => GetFormsAsync(http, page)));
        group.MapPost(FormPath, PageEndpoints.ToDelegate(http => RunAsync(http, page)))
            .WithMetadata(new RequestSizeLimitAttribute(MaxFormBytes));
    }

    /// <summary>
    /// Redeems an admin link and renders the election page with its command forms. The page's script then stores
    /// the admin key and removes the link's token from the address bar.
    /// </summary>
    private static Task<IResult> RedeemLinkAsync(HttpContext http, ElectionPage page)
    {
        var session = page.Get<AdminSession>();
        if (!session.IsEnabled)
            return RejectAsync(
                page,
                "Commands and failover tests are disabled. The election page explains how to enable them.",
                StatusCodes.Status404NotFound);
        // A browser may discard a prefetched page, which would waste the single-use admin link.
        if (http.Request.Headers["Sec-Purpose"].Count > 0)
            return Task.FromResult(Results.StatusCode(StatusCodes.Status503ServiceUnavailable));
        http.Response.Headers.CacheControl = "no-store";
        return session.Redeem(http.Request.Query["token"]) is { } key
            ? page.RenderAsync<Page>(
                StatusCodes.Status200OK,
                (nameof(Page.View), new PageView(TimelineRange.Default)),
                (nameof(Page.Key), key))
            : RejectAsync(
                page,
                "This admin link is invalid, was already used, or was issued before the election page restarted. " +
                "Open the newest dashboard-admin: link in the console, or ask an admin to select 'Create admin link'.",
                StatusCodes.Status401Unauthorized);
    }

    private static async Task<IResult> GetFormsAsync(HttpContext http, ElectionPage page)
    {
        http.Response.Headers.CacheControl = "no-store";
        var key = (string?)http.Request.Headers[KeyHeader];
        var session = page.Get<AdminSession>();
        var isAdmin = await session.IsAuthorizedAsync(http, key);
        // A refusal also has the section, so that an open page replaces its buttons with the remedy.
        return await page.RenderAsync<CommandsSection>(
            isAdmin ? StatusCodes.Status200OK : StatusCodes.Status403Forbidden,
            (nameof(CommandsSection.Range), RangeOf(http.Request.Query["range"])),
            (nameof(CommandsSection.Key), isAdmin ? key : null),
            (nameof(CommandsSection.HasAccessEnded), session.IsExpiredKey(key)));
    }

    private static async Task<IResult> CreateLinkAsync(HttpContext http, ElectionPage page)
    {
        http.Response.Headers.CacheControl = "no-store";
        var session = page.Get<AdminSession>();
        var form = await http.Request.ReadFormAsync(http.RequestAborted);
        return session.IsValidKey(form[CommandSubmission.KeyField])
            ? await page.RenderAsync<AdminLinkPage>(
                StatusCodes.Status200OK,
                (
                    nameof(AdminLinkPage.Address),
                    $"{http.Request.Scheme}://{http.Request.Host}{http.Request.PathBase}{http.Request.Path}" +
                    $"?token={session.CreateLinkToken()}"))
            : await RejectAsync(page, AccessDenied(page, form), StatusCodes.Status403Forbidden);
    }

    private static async Task<IResult> RunAsync(HttpContext http, ElectionPage page)
    {
        var form = await http.Request.ReadFormAsync(http.RequestAborted);
        if (!await page.Get<AdminSession>().IsAuthorizedAsync(http, form[CommandSubmission.KeyField]))
        {
            var isForged = page.Get<PageSettings>().Policy is not null && RequestOrigin.IsCrossOrigin(http.Request);
            return await RejectAsync(
                page, isForged ? CrossOrigin : AccessDenied(page, form), StatusCodes.Status403Forbidden);
        }

        var range = RangeOf(form[CommandSubmission.RangeField]);
        var returnUrl = PageLinks.LiveView(range);
        if (await ReadAsync(form, page) is not { } submission)
            return await RejectAsync(
                page,
                "The selected election, test, job or member no longer exists. Reload the page.",
                StatusCodes.Status400BadRequest,
                returnUrl);
        var jobPage = submission.Job is { } job && form.ContainsKey(CommandSubmission.JobPageField)
            ? PageLinks.Job(submission.Election, job)
            : null;
        if (submission.Error is { } error)
            return await RejectAsync(page, error, StatusCodes.Status400BadRequest, returnUrl);

        var done = IsFromScript(http) ? Results.NoContent() : new SeeOther(jobPage ?? $"{returnUrl}#{ResultsId}");
        if (submission.IsDuplicate(page.Get<FormNonces>()))
            return done;

        if (page.Get<PageSettings>().IsEmbedded)
        {
            return submission.Job is null
                ? await JobCommandEndpoint.RespondAsync(
                    http, page, submission, await ResignAsync(http, submission, page), range, isFromJobPage: false)
                : await JobCommandEndpoint.RunAsync(http, page, submission, range, isFromJobPage: jobPage is not null);
        }

        if (submission.Kind == CommandKind.RunAll)
        {
            return page.Get<Scorecards>().TryStart(submission.Election)
                ? done
                : await RejectAsync(page, AllTestsAreRunning, StatusCodes.Status409Conflict, returnUrl);
        }

        var run = submission.Job is null
            ? await page.Get<FailoverTestRunner>().RunAsync(submission)
            : await page.Get<JobCommandSender>().SendAsync(submission);
        if (run is null)
            return await RejectAsync(page, TooManyTests, StatusCodes.Status429TooManyRequests, returnUrl);

        // The list of results can be far from a job's button, so the script shows the result too.
        return run.Job is not null && IsFromScript(http) ? await ReportAsync(page, run) : done;
    }

    private static async Task<IResult> ReportAsync(ElectionPage page, CommandRun run)
    {
        var text = $"{CommandText.Title(run)} → {CommandText.Result(run)}";
        return run.State == CommandState.Refused
            ? await RejectAsync(page, text, StatusCodes.Status409Conflict)
            : Results.Text(text);
    }

    private static async Task<CommandSubmission?> ReadAsync(IFormCollection form, ElectionPage page)
    {
        var monitors = page.Get<ElectionMonitors>();
        var now = page.Get<TimeProvider>().GetUtcNow();
        var submission = CommandSubmission.Read(form, monitors.Snapshots, now);
        if (submission is not null || !page.Get<PageSettings>().IsEmbedded)
            return submission;
        // The replica that rendered the form may know of a job or member that this one has not read yet.
        await monitors.RefreshAsync(form[CommandSubmission.ElectionField]);
        return CommandSubmission.Read(form, monitors.Snapshots, now);
    }

    private static async Task<CommandResult> ResignAsync(
        HttpContext http, CommandSubmission submission, ElectionPage page)
    {
        if (submission.Kind != CommandKind.Resign)
            return new(StatusCodes.Status400BadRequest, "this page does not inject faults");

        var started = await page.Get<FailoverTestRunner>().RunAsync(submission);
        if (started is null)
            return new(StatusCodes.Status429TooManyRequests, TooManyCommands);

        // The runner returns the test as it started, and records a refusal only in the list.
        var current = page.Get<CommandList>().All.FirstOrDefault(d => d.Number == started.Number);
        if (current is { State: CommandState.Refused, Note: { } reason })
            return new(StatusCodes.Status409Conflict, reason);
        CommandAudit.Log(http, page.Get<PageSettings>().CandidateOf(submission.Election), "resign");
        return new(StatusCodes.Status202Accepted, "resigning");
    }

    /// <summary>Whether the page's script submitted the form. It uses fetch and needs no redirect.</summary>
    public static bool IsFromScript(HttpContext http) => http.Request.Headers.ContainsKey(KeyHeader);

    private static IResult GetScorecard(HttpContext http, ElectionPage page)
    {
        http.Response.Headers.CacheControl = "no-store";
        var election = (string?)http.Request.Query["election"] ?? page.Get<PageSettings>().Elections[0];
        return page.Get<Scorecards>().Find(election) is null
            ? Results.Text(
                "There is no scorecard yet. Select 'Run all tests' on the election page.",
                "text/plain; charset=utf-8",
                statusCode: StatusCodes.Status404NotFound)
            : Results.Text(page.Get<Scorecards>().ToMarkdown(election), "text/markdown; charset=utf-8");
    }

    private static TimelineRange RangeOf(string? name) => TimelineRange.Find(name) ?? TimelineRange.Default;

    private static string AccessDenied(ElectionPage page, IFormCollection form)
    {
        if (page.Get<AdminSession>().IsExpiredKey(form[CommandSubmission.KeyField]))
            return AdminSession.AccessHasEnded;

        return page.Get<PageSettings>().IsEmbedded
            ? "Commands require admin access to the election page."
            : "Commands and failover tests require admin access to the election page.";
    }

    private const string TooManyTests = "Too many commands and failover tests are running. Wait for them to finish.";

    private const string AllTestsAreRunning = "All tests are already running. Wait for their scorecard.";
    private const string TooManyCommands = "Too many commands are running. Wait for them to finish.";

    private const string CrossOrigin =
        "The form was not sent from this page's origin. If a proxy replaces the Host header, it must set " +
        "X-Forwarded-Host.";

    private static Task<IResult> RejectAsync(ElectionPage page, string message, int status, string returnUrl = "./") =>
        page.RenderAsync<ErrorPage>(
            status, (nameof(ErrorPage.Message), message), (nameof(ErrorPage.ReturnUrl), returnUrl));
}
