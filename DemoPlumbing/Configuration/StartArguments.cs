namespace AspireElection.DemoPlumbing;

/// <summary>Host arguments that the demo's applications pass to their builder.</summary>
internal static class StartArguments
{
    /// <summary>
    /// Disables reloading of configuration files. Each watching host uses an inotify instance, and Linux typically
    /// allows 128 per user, so a machine with that many replicas could not start another.
    /// </summary>
    public static string[] DisableConfigReload { get; } = ["--hostBuilder:reloadConfigOnChange=false"];

    /// <summary>Passes on an election name that was given. Otherwise the name in the entry file applies.</summary>
    public static string[] ForElection(string? name)
    {
        if (name is not null)
            return [$"--LOCK_NAME={name}"];

        // An empty variable counts as unset, but the entry file would read it as the name.
        Environment.SetEnvironmentVariable("LOCK_NAME", null);
        return [];
    }
}
