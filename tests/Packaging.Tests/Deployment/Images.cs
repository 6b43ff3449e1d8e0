namespace AspireElection.Tests.Deployment;

/// <summary>
/// The container image names, on which the projects, the Aspire manifest and <c>deploy/</c> must agree.
/// </summary>
internal static class Images
{
    public const string Worker = "aspire-election-worker";
    public const string Dashboard = "aspire-election-dashboard";
}
