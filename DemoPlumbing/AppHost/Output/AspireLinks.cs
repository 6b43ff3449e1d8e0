namespace AspireElection.AppHost;

/// <summary>Makes the election page and the Aspire dashboard link to each other.</summary>
internal static class AspireLinks
{
    private const string Variable = "ASPIRE_DASHBOARD_LINK";
    private const string PageSetting = "ELECTION_PAGE_LINK";

    /// <summary>
    /// Returns a project's address with the host that the Aspire dashboard links to. A browser keeps the admin key per
    /// origin, so an admin would lose the commands by following a link to another name of this machine.
    /// </summary>
    public static string AddressAt(int? port) => $"http://localhost:{port}";

    /// <summary>
    /// Passes the Aspire dashboard's address to the project without the login token, so a visitor who is not logged in
    /// to the Aspire dashboard must log in.
    /// </summary>
    public static IResourceBuilder<DotnetProjectResource> WithAspireLinks(
        this IResourceBuilder<DotnetProjectResource> project, IResource worker)
    {
        var builder = project.ApplicationBuilder;
        project.WithEndpoint("http", http => builder.Configuration[PageSetting] = $"{AddressAt(http.Port)}/");
        return builder.HasAspireDashboard() &&
            builder.Configuration["ASPNETCORE_URLS"]?.Split(';')[0] is { Length: > 0 } address
            ? project.WithEnvironment(Variable, address).WithEnvironment("ASPIRE_WORKER_RESOURCE", worker.Name)
            : project;
    }
}
