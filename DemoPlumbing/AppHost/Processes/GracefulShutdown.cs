namespace AspireElection.AppHost;

/// <summary>Makes the AppHost wait for its child processes before it exits.</summary>
internal static class GracefulShutdown
{
    /// <summary>
    /// Makes the AppHost wait for its child processes, which by default Aspire leaves to its control plane. Otherwise,
    /// workers would still be resigning in a store folder that is being deleted, and would hold ports that the next
    /// AppHost needs.
    /// </summary>
    public static void WaitForProcessesOnShutdown(this IDistributedApplicationBuilder builder) =>
        builder.Configuration["DcpPublisher:WaitForResourceCleanup"] ??= "true";
}
