namespace AspireElection.AppHost;

/// <summary>Makes the AppHost wait for its child processes before it exits.</summary>
internal static class GracefulShutdown
{
    /// <summary>
    /// By default, Aspire leaves the cleanup to its control plane and exits immediately. Workers would then still be
    /// resigning in a folder that is being deleted, and would hold ports that the next run needs.
    /// </summary>
    public static void WaitForProcessesOnShutdown(this IDistributedApplicationBuilder builder) =>
        builder.Configuration["DcpPublisher:WaitForResourceCleanup"] ??= "true";
}
