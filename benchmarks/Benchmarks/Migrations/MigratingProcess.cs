using System.Diagnostics;
using AspireElection.Benchmarks.Processes;

namespace AspireElection.Benchmarks.Migrations;

/// <summary>Controls a process of <c>MigratingApp</c>.</summary>
internal sealed class MigratingProcess : MeasuredProcess
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(10);
    private static readonly string s_assembly = PathOf("MigratingApp");
    private static readonly string[] s_tools = ["dbup-postgresql", "Microsoft.EntityFrameworkCore"];

    private MigratingProcess(MigrationTool tool, string folder, string connection)
        : base($"the application with {tool}", [s_assembly, $"{tool}", folder], "ConnectionStrings__shop", connection)
    {
    }

    /// <summary>The name and version of each tool that this library is compared with.</summary>
    public static IEnumerable<KeyValuePair<string, string>> ToolVersions =>
        from tool in s_tools
        let version = FileVersionInfo.GetVersionInfo(PathOf(tool)).ProductVersion
        select KeyValuePair.Create(tool, version.Split('+')[0]);

    /// <summary>Runs the application until it listens, and then stops it gracefully.</summary>
    public static async Task<StartCost> RunAsync(
        MigrationTool tool, string folder, string connection, CancellationToken stop)
    {
        var startedAt = Stopwatch.GetTimestamp();
        await using var app = new MigratingProcess(tool, folder, connection);
        await app.WaitForLineAsync("listening", s_timeout).WaitAsync(stop);
        var cost = new StartCost(Stopwatch.GetElapsedTime(startedAt), app.ReadPrivateMemory());

        app.Process.StandardInput.Close();
        await app.Process.WaitForExitAsync(stop).WaitAsync(s_timeout, stop);
        return cost;
    }

    private static string PathOf(string assembly)
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Name;
        return Path.GetFullPath($"../../MigratingApp/{configuration}/{assembly}.dll", AppContext.BaseDirectory);
    }
}

/// <summary>What a start has cost.</summary>
/// <param name="Time">The time until the application listened.</param>
/// <param name="Memory">Its private memory at that moment, in MB.</param>
internal sealed record StartCost(TimeSpan Time, double Memory);
