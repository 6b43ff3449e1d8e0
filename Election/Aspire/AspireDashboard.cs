namespace AspireElection.Resources;

/// <summary>Finds the Aspire dashboard, which Aspire adds to the model just before the application starts.</summary>
internal static class AspireDashboard
{
    /// <summary>Returns null if the AppHost runs without a dashboard.</summary>
    public static IResource? Find(IEnumerable<IResource> resources) =>
        resources.FirstOrDefault(resource => resource.Name == "aspire-dashboard");

    /// <summary>Returns the URL without a login token, or null if it has none yet.</summary>
    public static string? FindUrl(IResource? dashboard) => dashboard?.Annotations.OfType<EndpointAnnotation>()
        .Where(endpoint => endpoint.Name is "https" or "http")
        .Select(endpoint => endpoint.AllocatedEndpoint?.UriString)
        .FirstOrDefault(url => url is not null);
}
