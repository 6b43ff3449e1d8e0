using System.Collections.Concurrent;
using System.Diagnostics;

namespace AspireElection.Tests.AppHost;

/// <summary>
/// Runs the AppHost as a separate process, with the environment that <c>dotnet run</c> would give it.
/// </summary>
internal sealed class AppHostProcess : IDisposable
{
    private const string MarkerVariable = "TOPOLOGY_TEST";
    private readonly string marker = $"{MarkerVariable}={Guid.NewGuid():N}";
    private readonly Process process;

    public AppHostProcess(IReadOnlyDictionary<string, string> environment, params string[] args)
        : this(typeof(Projects.AppHost), environment, args)
    {
    }

    public AppHostProcess(Type appHost, IReadOnlyDictionary<string, string> environment, params string[] args)
        : this(appHost.Assembly.Location, environment, args)
    {
    }

    public AppHostProcess(string assembly, IReadOnlyDictionary<string, string> environment, params string[] args)
    {
        var start = new ProcessStartInfo("dotnet", [assembly, .. MachineServers.Prefer(args)])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // The Development environment matches the launch profile. Without it, Aspire's projects send metrics only once
        // a minute.
        start.Environment["DOTNET_ENVIRONMENT"] = "Development";
        // Aspire's version check queries the package feed from a child process, which would inherit the environment
        // variable that identifies this test's processes.
        start.Environment["ASPIRE_VERSION_CHECK_DISABLED"] = "true";
        start.Environment[MarkerVariable] = marker[(MarkerVariable.Length + 1)..];
        foreach (var (name, value) in environment) start.Environment[name] = value;
        process = Process.Start(start)!;
        process.OutputDataReceived += (_, e) => Lines.Enqueue(e.Data ?? "");
        process.ErrorDataReceived += (_, e) => Errors.Enqueue(e.Data ?? "");
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public ConcurrentQueue<string> Lines { get; } = [];

    public ConcurrentQueue<string> Errors { get; } = [];

    public string Output => string.Join('\n', Lines.Concat(Errors));

    public int ExitCode => process.ExitCode;

    /// <summary>The temporary folders of this AppHost that currently exist.</summary>
    public string[] Folders => Directory.GetDirectories(Path.GetTempPath(), $"aspire-election-*-{process.Id}-*");

    public IReadOnlyList<int> Processes => LinuxProcess.FindByVariable(marker);

    /// <summary>
    /// Skips the current test except on Linux. Call it before starting an AppHost that gets far enough to start child
    /// processes.
    /// </summary>
    public static void SkipUnlessLinux() =>
        Assert.SkipUnless(
            OperatingSystem.IsLinux(),
            "The test sends Linux signals and finds the AppHost's child processes through /proc.");

    /// <summary>Waits for the AppHost to print an unindented <c>name: URL</c> line, and returns the URL.</summary>
    public async Task<string> AddressAsync(string name) =>
        (await WaitForLineAsync($"{name}: http"))[(name.Length + 2)..];

    public Task<string> WaitForLineAsync(string prefix) =>
        Wait.UntilAsync<string>($"the line '{prefix}…'", Wait.Startup, () => Task.FromResult((
            Lines.FirstOrDefault(line => line.StartsWith(prefix, StringComparison.Ordinal)),
            process.HasExited ? $"exited with {process.ExitCode}: {Output}" : Output)));

    public void Send(int signal) => Signal.Send(process.Id, signal);

    public async Task WaitForExitAsync(TimeSpan timeout) => await process.WaitForExitAsync().WaitAsync(timeout);

    public void Dispose()
    {
        if (OperatingSystem.IsLinux())
        {
            // Aspire's control plane may start another process between the process scan and the kill signal.
            for (var round = 0;
                round < 10 && Processes is { Count: > 0 } remaining;
                round++) LinuxProcess.Send(remaining, Signal.Kill);
        }
        else
        {
            process.Kill(entireProcessTree: true);
        }

        process.Dispose();
    }
}
