using System.Diagnostics;
using AspireElection.AppHost.Servers;

namespace AspireElection.Tests;

/// <summary>Runs a command to completion in the repository root, as a user would.</summary>
internal static class Command
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(8);

    /// <summary>The build configuration of the tests, which the other projects were built with as well.</summary>
    public static string Configuration { get; } = new DirectoryInfo(AppContext.BaseDirectory).Name;

    /// <summary>Returns the path of the assembly that another project of the solution builds.</summary>
    public static string AssemblyPath(string project) =>
        Path.Combine(SourceFolder.Root, "artifacts", "bin", project, Configuration, $"{project}.dll");

    /// <summary>
    /// The path of a tool that <c>eng/servers.sh</c> can fetch. Skips the test if the tool is unavailable.
    /// </summary>
    public static string Tool(string name) => Programs.Require(name, () => ServerExecutable.Find(name)).Path;

    public static async Task<(int ExitCode, string Output, string Errors)> RunAsync(
        string executable, string[] arguments, params (string Name, string? Value)[] variables)
    {
        var info = new ProcessStartInfo(executable, arguments)
        {
            WorkingDirectory = SourceFolder.Root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in variables)
            info.Environment[name] = value;
        using var process = Process.Start(info)!;
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            var (output, errors) = await process.ReadAllTextAsync(timeout.Token);
            await process.WaitForExitAsync(timeout.Token);
            return (process.ExitCode, output, errors);
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
        }
    }

    /// <summary>Runs a command, asserts that it succeeds, and returns its output.</summary>
    public static async Task<string> SucceedAsync(
        string executable, string[] arguments, params (string Name, string? Value)[] variables)
    {
        var (exitCode, output, errors) = await RunAsync(executable, arguments, variables);
        Assert.True(
            exitCode == 0,
            $"{executable} {string.Join(' ', arguments)} exited with code {exitCode}:\n{output}\n{errors}");
        return output;
    }
}
