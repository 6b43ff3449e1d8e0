using AspireElection.Dashboard.Components;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using Microsoft.AspNetCore.Mvc;

namespace AspireElection.Dashboard.Drills;

/// <summary>The admin link, which gives the key; the forms for who has it; and where they are sent.</summary>
internal static class DrillEndpoints
{
    /// <summary>Where the admin link leads.</summary>
    public const string AdminPath = "/admin";

    /// <summary>Where the script gets the forms, and where they go.</summary>
    public const string FormPath = "/drills";

    /// <summary>Carries the key where the script asks for the forms, or sends one.</summary>
    public const string KeyHeader = "Election-Admin";

    /// <summary>The part of the page that a form comes back to.</summary>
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

    /// <summary>The page with its forms. The script keeps the key, and takes the link out of the address.</summary>
    private static Task<IResult> OpenAsync(HttpContext http, ElectionPage page)
    {
        var session = page.Get<AdminSession>();
        if (!session.IsOffered)
            return RefuseAsync(page, "This dashboard was started without drills; its page says how to enable them.", StatusCodes.Status404NotFound);
        // A browser that loads pages ahead may throw this one away, and the link with it.
        if (http.Request.Headers["Sec-Purpose"].Count > 0)
            return Task.FromResult(Results.StatusCode(StatusCodes.Status503ServiceUnavailable));
        http.Response.Headers.CacheControl = "no-store";
        return session.Open(http.Request.Query["token"]) is { } key
            ? page.ShowAsync<Page>(StatusCodes.Status200OK, (nameof(Page.View), new PageView(TimelineRange.Default)), (nameof(Page.Key), key))
            : RefuseAsync(
                page,
                "This link does not open the drills: it was used before, or it is of another start of this dashboard. A browser that has the drills can make a new link.",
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
            ? await page.ShowAsync<NewLink>(
                StatusCodes.Status200OK,
                (nameof(NewLink.Address), $"{http.Request.Scheme}://{http.Request.Host}{http.Request.PathBase}{http.Request.Path}?token={session.NewLink()}"))
            : await RefuseAsync(page, NotLetIn, StatusCodes.Status403Forbidden);
    }

    private static async Task<IResult> RunAsync(HttpContext http, ElectionPage page)
    {
        var form = await http.Request.ReadFormAsync(http.RequestAborted);
        // A page of somebody else can send a form to this one, but not read the key.
        if (!await page.Get<AdminSession>().MayAsync(http, form[DrillOrder.KeyField]))
            return await RefuseAsync(page, NotLetIn, StatusCodes.Status403Forbidden);
        var back = PageLinks.Now(RangeOf(form[DrillOrder.RangeField]));
        if (DrillOrder.Read(form, page.Get<Watches>().Pictures) is not { } order)
            return await RefuseAsync(page, "The form names an election, a drill or a member that is not here any more: load the page again.", StatusCodes.Status400BadRequest, back);
        return !page.Get<SentForms>().TryTake(order.Number) || await BeginAsync(order, page)
            // The script stays where it is.
            ? http.Request.Headers.ContainsKey(KeyHeader) ? Results.NoContent() : new SeeOther($"{back}#{Section}")
            : await RefuseAsync(page, "Too many drills are under way: wait for their results.", StatusCodes.Status429TooManyRequests, back);
    }

    private static async Task<bool> BeginAsync(DrillOrder order, ElectionPage page) => order.Kind == DrillKind.Test
        ? page.Get<Scorecards>() is { IsOffered: true } cards && cards.TryStart(order.Election)
        : await page.Get<DrillRunner>().RunAsync(order) is not null;

    private static IResult Scorecard(HttpContext http, ElectionPage page)
    {
        http.Response.Headers.CacheControl = "no-store";
        var election = (string?)http.Request.Query["election"] ?? page.Get<PageSettings>().Elections[0];
        return page.Get<Scorecards>().Of(election) is null
            ? Results.Text("No failover test has run; the page has a button for it.", "text/plain; charset=utf-8", statusCode: StatusCodes.Status404NotFound)
            : Results.Text(page.Get<Scorecards>().Markdown(election), "text/markdown; charset=utf-8");
    }

    private static TimelineRange RangeOf(string? name) => TimelineRange.Named(name) ?? TimelineRange.Default;

    private const string NotLetIn = "Drills need the admin link of this dashboard.";

    private static Task<IResult> RefuseAsync(ElectionPage page, string why, int status, string back = "./") =>
        page.ShowAsync<Refused>(status, (nameof(Refused.Why), why), (nameof(Refused.Back), back));

    /// <summary>After a form the browser asks with GET, so that loading the page again repeats no drill.</summary>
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
