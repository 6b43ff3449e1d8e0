using System.Diagnostics;
using AspireElection.AppHost.Servers;
using Xunit.Sdk;

namespace AspireElection.Tests.Containers;

/// <summary>Finds a container engine that can pull an image and run it.</summary>
internal static class WorkingEngine
{
    public const string Variable = "ASPIRE_CONTAINER_RUNTIME";

    /// <summary>Returns the engine's command, or skips the current test with the error of each engine.</summary>
    public static async Task<string> RequireAsync(bool needsCompose)
    {
        var configured = Environment.GetEnvironmentVariable(Variable);
        string[] names = string.IsNullOrEmpty(configured) ? ["docker", "podman"] : [configured];
        var problems = new List<string>();
        foreach (var name in names)
        {
            var problem = await ProbeAsync(name, needsCompose);
            if (problem is null) return name;
            problems.Add(problem);
        }

        var reason = $"No container engine works: {string.Join("; ", problems)}";
        // The console output of a test run omits the reason for a skip.
        TestContext.Current.SendDiagnosticMessage(reason);
        throw SkipException.ForSkip(reason);
    }

    private static async Task<string?> ProbeAsync(string name, bool needsCompose)
    {
        var engine = new ContainerEngine(name) { PullTimeout = TimeSpan.FromMinutes(3) };
        var problem = await engine.ProbeAsync([["docker.io/library/redis:8", "--version"]], TextWriter.Null);
        if (problem is not null || !needsCompose) return problem;

        var list = new ProcessStartInfo(name, ["compose", "ls"]);
        var result = await CommandResult.RunAsync($"{name} compose", list, engine.RunTimeout);
        return result.Problem;
    }
}
