using System.Collections.Concurrent;

namespace AspireElection.Tests;

/// <summary>Builds a project of quick tests for the tests that run it on a mutant or on another runtime.</summary>
internal static class QuickTests
{
    private static readonly ConcurrentDictionary<string, Lazy<Task>> s_builds = new();

    /// <summary>Brings the project's build output up to date, once per test run.</summary>
    public static Task BuildAsync(string project) =>
        s_builds.GetOrAdd(project, _ => new(() => RunBuildAsync(project))).Value;

    private static async Task RunBuildAsync(string project)
    {
        // The output folder has the configuration in lowercase, and another spelling would recompile every project.
        var configuration = char.ToUpperInvariant(Command.Configuration[0]) + Command.Configuration[1..];
        await Command.SucceedAsync(
            "dotnet", ["build", $"tests/{project}", "--configuration", configuration, "--disable-build-servers"]);
    }
}
