namespace AspireElection.DemoPlumbing;

/// <summary>Host arguments that all web applications in this solution pass to their builder.</summary>
internal static class StartArguments
{
    /// <summary>
    /// Disables reloading of configuration files. Each watching host uses an inotify instance, and Linux typically
    /// allows 128 per user, so a machine with that many replicas could not start another.
    /// </summary>
    public static string[] DisableConfigReload { get; } = ["--hostBuilder:reloadConfigOnChange=false"];
}
