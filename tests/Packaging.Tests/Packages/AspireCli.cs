namespace AspireElection.Tests.Packages;

/// <summary>An installation of the Aspire CLI that shares no settings with the user's.</summary>
internal sealed class AspireCli(string folder)
{
    /// <summary>The environment in which a build or an AppHost finds this installation.</summary>
    public (string Name, string? Value)[] Variables =>
    [
        ("PATH", $"{folder}:{Environment.GetEnvironmentVariable("PATH")}"),
        ("ASPIRE_HOME", $"{folder}/home"),
        ("ASPIRE_CLI_TELEMETRY_OPTOUT", "1"),
    ];

    public static async Task<AspireCli> InstallAsync(PackageFeed feed, string name, string version)
    {
        // The CLI restores below its home, so it finds the feed in the configuration of this folder.
        var folder = await feed.CreateConfiguredFolderAsync(name);
        await Command.SucceedAsync(
            "dotnet", ["tool", "install", "Aspire.Cli", "--version", version, "--tool-path", folder]);
        await File.WriteAllTextAsync(
            $"{folder}/aspire.config.json", """{ "features": { "updateNotificationsEnabled": false } }""");
        return new AspireCli(folder);
    }

    /// <summary>Runs a command in the installation's folder, so that it writes nothing into the repository.</summary>
    public Task RunAsync(params string[] arguments) => Command.SucceedAsync(
        "env", ["--chdir", folder, $"{folder}/aspire", .. arguments, "--non-interactive", "--nologo"], Variables);
}
