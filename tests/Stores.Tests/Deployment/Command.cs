using System.Diagnostics;
using AspireElection.AppHost.Servers;
using AspireElection.Tests.Machine;
using AspireElection.Tests.Mistakes;

namespace AspireElection.Stores.Tests.Deployment;

/// <summary>Runs a command to completion in the repository root, as a user would.</summary>
internal static class Command
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(8);

    /// <summary>The build configuration of the tests, which the other projects were built with as well.</summary>
    public static string Configuration { get; } = new DirectoryInfo(AppContext.BaseDirectory).Name;

    /// <summary>Returns the path of the assembly that another project of the solution builds.</summary>
    public static string Built(string project) => Path.Combine(SourceFolder.Root, "artifacts", "bin", project, Configuration, $"{project}.dll");

    /// <summary>
    /// The path of a tool that <c>eng/servers.sh</c> can fetch. Skips the test if the tool is unavailable.
    /// </summary>
    public static string Tool(string name) => Programs.Need(name, () => ServerExecutable.Find(name)).Path;

    public static async Task<(int ExitCode, string Output, string Errors)> RunAsync(string program, string[] arguments, params (string Name, string? Value)[] variables)
    {
        var info = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = SourceFolder.Root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in variables)
            info.Environment[name] = value;
        using var process = Process.Start(info)!;
        using var limit = new CancellationTokenSource(s_limit);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(limit.Token);
            var errors = process.StandardError.ReadToEndAsync(limit.Token);
            await process.WaitForExitAsync(limit.Token);
            return (process.ExitCode, await output, await errors);
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
        }
    }

    /// <summary>Runs a command, asserts that it succeeds, and returns its output.</summary>
    public static async Task<string> SucceedAsync(string program, string[] arguments, params (string Name, string? Value)[] variables)
    {
        var (exitCode, output, errors) = await RunAsync(program, arguments, variables);
        Assert.True(exitCode == 0, $"{program} {string.Join(' ', arguments)} exited with code {exitCode}:\n{output}\n{errors}");
        return output;
    }
}
