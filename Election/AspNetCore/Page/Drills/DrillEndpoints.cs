using AspireElection.Dashboard.Components;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using Microsoft.AspNetCore.Mvc;

namespace AspireElection.Dashboard.Drills;

/// <summary>The endpoints of the failover tests: the admin link, the forms and the scorecard.</summary>
internal static class DrillEndpoints
{
    /// <summary>The path of the admin link.</summary>
    public const string AdminPath = "/admin";

    /// <summary>The path that serves the forms (GET) and accepts their submissions (POST).</summary>
    public const string FormPath = "/drills";

    /// <summary>The header in which the script sends the admin key.</summary>
    public const string KeyHeader = "Election-Admin";

    /// <summary>The ID of the results section, to which a form submission redirects.</summary>
    public const string Section = "drills";

    private const int LongestForm = 16 * 1024;

    public static void MapDrills(this RouteGroupBuilder group, ElectionPage page)
    {
        if (page.Get<PageSettings>().Policy is null)
        {
            group.MapGet(AdminPath, PageEndpoints.Answer(http => OpenAsync(http, page)));
            group.MapPost(AdminPath, PageEndpoints.Answer(http => MakeLinkAsync(http, page))).WithMetadata(new RequestSizeLimitAttribute(LongestForm));
        }

        group.MapGet($"/{Scorecards.Path}", (HttpContext http) => Scorecard(http, page));
        group.MapGet(FormPath, PageEndpoints.Answer(http => FormsAsync(http, page)));
        group.MapPost(FormPath, PageEndpoints.Answer(http => RunAsync(http, page))).WithMetadata(new RequestSizeLimitAttribute(LongestForm));
    }

    /// <summary>
    /// Redeems an admin link and renders the page with its forms. The script then stores the key and removes the token
    /// from the address bar.
    /// </summary>
    private static Task<IResult> OpenAsync(HttpContext http, ElectionPage page)
    {
        var session = page.Get<AdminSession>();
        if (!session.IsOffered)
            return RefuseAsync(page, "Failover tests are disabled. The election page explains how to enable them.", StatusCodes.Status404NotFound);
        // A browser may discard a prefetched page, which would waste the single-use link.
        if (http.Request.Headers["Sec-Purpose"].Count > 0)
            return Task.FromResult(Results.StatusCode(StatusCodes.Status503ServiceUnavailable));
        http.Response.Headers.CacheControl = "no-store";
        return session.Open(http.Request.Query["token"]) is { } key
            ? page.ShowAsync<Page>(StatusCodes.Status200OK, (nameof(Page.View), new PageView(TimelineRange.Default)), (nameof(Page.Key), key))
            : RefuseAsync(
                page,
                "This admin link is invalid, was already used, or was issued before the election page restarted. An admin can create a new one with 'Create admin link'.",
                StatusCodes.Status401Unauthorized);
    }

    private static async Task<IResult> FormsAsync(HttpContext http, ElectionPage page)
    {
        http.Response.Headers.CacheControl = "no-store";
        var key = (string?)http.Request.Headers[KeyHeader];
        return await page.Get<AdminSession>().MayAsync(http, key)
            ? await page.ShowAsync<DrillsSection>(StatusCodes.Status200OK, (nameof(DrillsSection.Range), RangeOf(http.Request.Query["range"])), (nameof(DrillsSection.Key), key))
            : Results.StatusCode(StatusCodes.Status403Forbidden);
    }

    private static async Task<IResult> MakeLinkAsync(HttpContext http, ElectionPage page)
    {
        http.Response.Headers.CacheControl = "no-store";
        var session = page.Get<AdminSession>();
        var form = await http.Request.ReadFormAsync(http.RequestAborted);
        return session.Has(form[DrillOrder.KeyField])
            ? await page.ShowAsync<AdminLinkPage>(
                StatusCodes.Status200OK,
                (nameof(AdminLinkPage.Address), $"{http.Request.Scheme}://{http.Request.Host}{http.Request.PathBase}{http.Request.Path}?token={session.NewLink()}"))
            : await RefuseAsync(page, NotLetIn, StatusCodes.Status403Forbidden);
    }

    private static async Task<IResult> RunAsync(HttpContext http, ElectionPage page)
    {
        var form = await http.Request.ReadFormAsync(http.RequestAborted);
        // The key also prevents cross-site request forgery: another site can post a form here, but cannot read the key.
        if (!await page.Get<AdminSession>().MayAsync(http, form[DrillOrder.KeyField]))
            return await RefuseAsync(page, NotLetIn, StatusCodes.Status403Forbidden);
        var back = PageLinks.Now(RangeOf(form[DrillOrder.RangeField]));
        if (DrillOrder.Read(form, page.Get<Watches>().Snapshots) is not { } order)
            return await RefuseAsync(page, "The selected election, test or member no longer exists. Reload the page.", StatusCodes.Status400BadRequest, back);
        return !page.Get<SentForms>().TryTake(order.Number) || await BeginAsync(order, page)
            // The script submits with fetch and needs no redirect.
            ? http.Request.Headers.ContainsKey(KeyHeader) ? Results.NoContent() : new SeeOther($"{back}#{Section}")
            : await RefuseAsync(page, "Too many failover tests are running. Wait for them to finish.", StatusCodes.Status429TooManyRequests, back);
    }

    private static async Task<bool> BeginAsync(DrillOrder order, ElectionPage page) => order.Kind == DrillKind.Test
        ? page.Get<Scorecards>() is { IsOffered: true } cards && cards.TryStart(order.Election)
        : await page.Get<DrillRunner>().RunAsync(order) is not null;

    private static IResult Scorecard(HttpContext http, ElectionPage page)
    {
        http.Response.Headers.CacheControl = "no-store";
        var election = (string?)http.Request.Query["election"] ?? page.Get<PageSettings>().Elections[0];
        return page.Get<Scorecards>().Of(election) is null
            ? Results.Text("There is no scorecard yet. Select 'Run all tests' on the election page.", "text/plain; charset=utf-8", statusCode: StatusCodes.Status404NotFound)
            : Results.Text(page.Get<Scorecards>().Markdown(election), "text/markdown; charset=utf-8");
    }

    private static TimelineRange RangeOf(string? name) => TimelineRange.Named(name) ?? TimelineRange.Default;

    private const string NotLetIn = "Failover tests require admin access to the election page.";

    private static Task<IResult> RefuseAsync(ElectionPage page, string why, int status, string back = "./") =>
        page.ShowAsync<ErrorPage>(status, (nameof(ErrorPage.Message), why), (nameof(ErrorPage.ReturnUrl), back));

    /// <summary>A 303 redirect (Post/Redirect/Get), so that reloading the page does not repeat the test.</summary>
    private sealed class SeeOther(string location) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            httpContext.Response.StatusCode = StatusCodes.Status303SeeOther;
            httpContext.Response.Headers.Location = location;
            return Task.CompletedTask;
        }
    }
}
