using AspireElection.Dashboard;
using AspireElection.Dashboard.Nodes;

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
    /// and who has paused a job. Default: null, which makes the page read-only.
    /// </param>
    /// <exception cref="InvalidOperationException">No election is registered with the host.</exception>
    public static RouteGroupBuilder MapElectionDashboard(
        this IEndpointRouteBuilder app, string pattern = "/election", string? policy = null)
    {
        ArgumentNullException.ThrowIfNull(app);
        // The demo registers a page for elections in which its host takes no part.
        if (app.ServiceProvider.GetService<ElectionPage>() is { } registered)
        {
            var standalone = app.MapPage(pattern, registered);
            standalone.RestrictRemoteReaders(policy, registered.Get<PageSettings>());
            return standalone;
        }

        var candidates = app.ServiceProvider.GetService<Elections>()?.Candidates ?? [];
        if (candidates.Count == 0)
            throw new InvalidOperationException(
                $"The election page requires an election. Call {nameof(ElectionHostExtensions.AddElection)} first.");
        var aspire = app.ServiceProvider.GetService<IConfiguration>()?[AppHostProtocol.DashboardVariable];
        var settings = new PageSettings
        {
            Elections = [.. candidates.Select(c => c.Election)],
            StoreKindOf = election => CandidateOf(election).Store.Kind,
            StoreLocationOf = election => CandidateOf(election).Store.Kind,
            LocalCandidate = CandidateOf,
            Policy = policy,
            Aspire = new(AspireLink.ParseAddress(aspire)),
        };
        var page = app.MapPage(
            pattern, new ElectionPage(settings, election => CandidateOf(election).Store, app.ServiceProvider));
        page.RestrictReaders(policy, app.ServiceProvider);
        // The prefix of an enclosing group is known only when the endpoints are built.
        var path = app.ServiceProvider.GetService<ElectionPagePath>();
        path?.Add(app is RouteGroupBuilder ? null : pattern);
        ((IEndpointConventionBuilder)page).Add(e => path?.Add((e as RouteEndpointBuilder)?.RoutePattern.RawText));
        return page;

        Candidate CandidateOf(string election) => candidates.First(c => c.Election == election);
    }
}
