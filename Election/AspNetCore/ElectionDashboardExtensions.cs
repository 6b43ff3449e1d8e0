using AspireElection.Dashboard;

namespace AspireElection.Hosting;

/// <summary>Extension methods that add the election page to an ASP.NET Core application.</summary>
public static class ElectionDashboardExtensions
{
    /// <summary>
    /// Maps the election page, which shows the leader, members, jobs and history of each election of this host:
    /// <c>app.MapElectionDashboard("/election").RequireAuthorization("admins")</c>. The page updates live, and works
    /// without JavaScript.
    /// </summary>
    /// <remarks>
    /// <c>RequireAuthorization</c> or <c>AllowAnonymous</c> decides who may read the page. Outside the Development
    /// environment, a page that has neither requires <paramref name="policy"/>, or else the fallback policy. Without
    /// any of these, it responds with 403.
    /// </remarks>
    /// <param name="app">The application to add the election page to.</param>
    /// <param name="pattern">The route prefix of the page. Default: <c>/election</c>.</param>
    /// <param name="policy">
    /// The authorization policy whose users may also give commands to jobs, make this node resign, and see stack frames
    /// and who has paused a job. With <see cref="FailoverTestExtensions.AddFailoverTests"/>, they may also run the
    /// failover tests. Default: null, which makes the page read-only.
    /// </param>
    /// <exception cref="InvalidOperationException">No election is registered with the host.</exception>
    public static RouteGroupBuilder MapElectionDashboard(
        this IEndpointRouteBuilder app, string pattern = "/election", string? policy = null)
    {
        ArgumentNullException.ThrowIfNull(app);
        var candidates = app.ServiceProvider.GetService<Elections>()?.Candidates ?? [];
        if (candidates.Count == 0)
            throw new InvalidOperationException(
                $"The election page requires an election. Call {nameof(ElectionHostExtensions.AddElection)} first.");
        var settings = new PageSettings(candidates, policy, app.ServiceProvider);
        var page = app.MapPage(pattern, new ElectionPage(settings, app.ServiceProvider));
        page.RestrictReaders(policy, app.ServiceProvider);
        // The prefix of an enclosing group is known only when the endpoints are built.
        var path = app.ServiceProvider.GetService<ElectionPagePath>();
        path?.Add(app is RouteGroupBuilder ? null : pattern);
        ((IEndpointConventionBuilder)page).Add(e => path?.Add((e as RouteEndpointBuilder)?.RoutePattern.RawText));
        return page;
    }
}
