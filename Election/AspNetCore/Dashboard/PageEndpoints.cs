using System.Diagnostics;
using System.Reflection;
using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Components;
using AspireElection.Dashboard.Incidents;
using AspireElection.Dashboard.JobViews;
using AspireElection.Dashboard.Live;
using AspireElection.Dashboard.Partitioning;
using AspireElection.Dashboard.Watching;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.OutputCaching;

namespace AspireElection.Dashboard;

/// <summary>Maps the routes of the election page and its assets.</summary>
internal static class PageEndpoints
{
    private static readonly Assembly OwnAssembly = typeof(PageEndpoints).Assembly;

    private static readonly Dictionary<string, string> ContentTypes =
        new() { [".css"] = "text/css", [".js"] = "text/javascript", [".svg"] = "image/svg+xml" };

    public static RouteGroupBuilder MapPage(this IEndpointRouteBuilder app, string pattern, ElectionPage page)
    {
        var group = app.MapGroup(pattern).ExcludeFromDescription();
        group.SecurePage();
        // An output cache of the application ignores Cache-Control, and could serve an admin's page to a reader.
        group.WithMetadata(new OutputCacheAttribute { NoStore = true });
        group.MapGet("/", ToDelegate(http => RenderAsync(http, page)));
        foreach (var asset in OwnAssembly.GetManifestResourceNames()
            .Where(n => ContentTypes.ContainsKey(Path.GetExtension(n))))
            group.MapGet($"/{asset}", (HttpContext http) => ServeAsset(http, asset));
        group.MapJobPage(page);
        group.MapLiveUpdates(page);
        group.MapIncidentExport(page);
        group.MapPartitionLookup(page);
        if (page.Get<PageSettings>().HasCommands)
            group.MapCommands(page);
        return group;
    }

    public static RequestDelegate ToDelegate(Func<HttpContext, Task<IResult>> handler) =>
        async http => await (await handler(http)).ExecuteAsync(http);

    /// <summary>Drops the trace of a request that is so frequent that it would bury those of the election.</summary>
    public static void DropTrace(HttpContext http)
    {
        if (http.Features.Get<IHttpActivityFeature>()?.Activity is { } request)
            request.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
    }

    private static IResult ServeAsset(HttpContext http, string asset)
    {
        DropTrace(http);
        return Results.Stream(OwnAssembly.GetManifestResourceStream(asset)!, ContentTypes[Path.GetExtension(asset)]);
    }

    private static async Task<IResult> RenderAsync(HttpContext http, ElectionPage page)
    {
        // The page's links are relative and need the trailing slash. The redirect is relative too, because a reverse
        // proxy may have stripped a path prefix.
        if (http.Request.Path.Value is { } path && !path.EndsWith('/'))
            return Results.Redirect($"{path[(path.LastIndexOf('/') + 1)..]}/{http.Request.QueryString}");
        await page.Get<ElectionMonitors>().RecordViewAsync();
        var view =
            PageView.Read(http.Request.Query, page.Get<PageSettings>().Elections, page.Get<TimeProvider>().GetUtcNow());
        var isAdmin = await page.IsAdminAsync(http);
        var receipt = isAdmin ? await CommandReceipt.ReadAsync(http, page) : null;
        return await page.RenderAsync<Page>(
            view.Error is null ? StatusCodes.Status200OK : StatusCodes.Status400BadRequest,
            (nameof(Page.View), view),
            (nameof(Page.IsAdmin), isAdmin),
            (nameof(Page.Receipt), receipt?.Text));
    }
}
