namespace AspireElection.Resources;

/// <summary>How the dashboard of the AppHost's Aspire version lists resources.</summary>
internal static class DashboardLayout
{
    /// <summary>Aspire 17 shows one URL, and a dot instead of the state, which is gray for a custom state.</summary>
    public static bool IsCompact { get; } = typeof(IResource).Assembly.GetName().Version?.Major >= 17;
}
