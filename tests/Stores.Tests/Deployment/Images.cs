namespace AspireElection.Stores.Tests.Deployment;

/// <summary>The image names, on which the projects, the manifest and <c>deploy/</c> must agree.</summary>
internal static class Images
{
    public const string Worker = "aspire-election-worker";
    public const string Dashboard = "aspire-election-dashboard";
}
