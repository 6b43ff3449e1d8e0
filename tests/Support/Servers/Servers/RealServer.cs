using System.Diagnostics;
using AspireElection.AppHost.Servers;
using Xunit.Sdk;

namespace AspireElection.Tests.Servers;

/// <summary>A local server that tests start on a free port, and can kill, freeze and restart.</summary>
/// <remarks>
/// As a collection fixture, the server starts once per assembly. A test that injects faults starts a dedicated server.
/// </remarks>
public abstract class RealServer : IFaultableServer, IAsyncLifetime
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(90);
    private readonly Lazy<LocalServer> _settings;
    private readonly LastLines _log = new();
    private FileStream? _inUse;
    private Process? _process;
    private bool _frozen;

    /// <param name="find">
    /// Locates the server. It is called on first use, so that a missing server skips the test that uses it.
    /// </param>
    private protected RealServer(Func<LocalServer> find) =>
        _settings = new(() => find() with { KeepData = true, ShutdownGracePeriod = TimeSpan.Zero });

    public int Port => Settings.Port;

    public string Password => Settings.Password;

    /// <summary>The directory with all of this server's files, which <see cref="DisposeAsync"/> deletes.</summary>
    public string Folder => Settings.Folder;

    /// <summary>The connection string for the server's client library.</summary>
    public virtual string ConnectionString => Settings.ConnectionString;

    /// <summary>A command that replaces itself with the server, such as one that enters a network namespace.</summary>
    internal IReadOnlyList<string> Launcher { get; init; } = [];

    private LocalServer Settings => _settings.Value;

    public async ValueTask InitializeAsync()
    {
        try
        {
            await StartAsync();
        }
        catch (SkipException)
        {
            // xUnit fails the tests of a fixture that throws a skip exception. Each test gets the exception again when
            // it uses the server, and is skipped.
        }
    }

    /// <summary>Starts the server with any data from an earlier run, and waits until it responds.</summary>
    public async Task StartAsync()
    {
        if (_process is { HasExited: false }) throw new InvalidOperationException("The server is already running.");
        Directory.CreateDirectory(Settings.Folder);
        // While the server is stopped, this shared lock keeps its folder from being cleaned up as the leftover of a
        // killed test run.
        _inUse ??= new FileStream(
            Path.Combine(Settings.Folder, "in-use"), FileMode.OpenOrCreate, FileAccess.Read, FileShare.Read);
        using var timeout = new CancellationTokenSource(s_timeout);
        for (int attempt = 1; ; attempt++)
        {
            StartProcess();
            if (await WaitUntilReadyAsync(timeout.Token)) return;
            // A server that was just killed may not have released its port or its memory yet.
            if (attempt == 3) throw new InvalidOperationException($"The server did not start:\n{_log}");
        }
    }

    /// <summary>Stops the server gracefully and keeps its data.</summary>
    public async Task StopAsync()
    {
        if (_process is null) return;
        Continue();
        if (!_process.HasExited) Signal.Send(_process.Id, Signal.Terminate);
        using var timeout = new CancellationTokenSource(s_timeout);
        await _process.WaitForExitAsync(timeout.Token);
        _process.Dispose();
        _process = null;
    }

    /// <summary>Sends SIGKILL to all of the server's processes to simulate a power loss. The data is kept.</summary>
    public void Kill()
    {
        LinuxProcess.Send(ServerProcesses(), Signal.Kill);
        _frozen = false;
    }

    /// <summary>Kills the server, and starts it again with the data that it had written.</summary>
    public Task CrashAsync()
    {
        Kill();
        return RestartAsync(keepData: true);
    }

    /// <summary>
    /// Sends SIGSTOP to all of the server's processes, so connections stay open but get no responses.
    /// </summary>
    public void Freeze()
    {
        _frozen = true;
        LinuxProcess.Freeze(ServerProcesses());
    }

    public void Continue()
    {
        if (!_frozen) return;
        LinuxProcess.Send(ServerProcesses(), Signal.Continue);
        _frozen = false;
    }

    /// <summary>Stops the server if it is running, and starts it on the same port, with or without its data.</summary>
    public async Task RestartAsync(bool keepData)
    {
        await StopAsync();
        string data = Path.Combine(Settings.Folder, "data");
        if (!keepData && Directory.Exists(data)) Directory.Delete(data, recursive: true);
        await StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await StopAsync();
        await using (_inUse)
        {
            if (!_settings.IsValueCreated || !Directory.Exists(Settings.Folder)) return;
            // A starting server deletes unlocked folders of its kind, so this one is renamed while it is still locked.
            string doomed = Path.Combine(Path.GetDirectoryName(Folder)!, $"deleted-{Path.GetFileName(Folder)}");
            Directory.Move(Folder, doomed);
            Directory.Delete(doomed, recursive: true);
        }
    }

    /// <summary>Contacts the server once. An exception from its client means that it is not ready yet.</summary>
    internal abstract Task ProbeAsync(CancellationToken cancellation);

    private protected abstract bool IsNotReadyError(Exception exception);

    private void StartProcess()
    {
        _process?.Dispose();
        _log.Clear();
        string[] command = [.. Launcher, LocalServer.Command, .. Settings.Arguments];
        var info = new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = LocalServer.WorkingFolder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach ((string name, string value) in Settings.EnvironmentVariables) info.Environment[name] = value;
        _process = Process.Start(info)!;
        _process.OutputDataReceived += (_, line) => _log.Add(line.Data);
        _process.ErrorDataReceived += (_, line) => _log.Add(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    private async Task<bool> WaitUntilReadyAsync(CancellationToken cancellationToken)
    {
        while (!_process!.HasExited)
        {
            try
            {
                await ProbeAsync(cancellationToken);
                return true;
            }
            catch (Exception exception) when (IsNotReadyError(exception) && !cancellationToken.IsCancellationRequested)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(20), cancellationToken);
            }
        }
        return false;
    }

    /// <summary>
    /// Returns the IDs of the server process and its descendants, parents first, or none if it is not running.
    /// </summary>
    private List<int> ServerProcesses()
    {
        string file = Path.Combine(Settings.Folder, "server.pid");
        if (_process is null or { HasExited: true } || !File.Exists(file)) return [];
        int server = int.Parse(File.ReadAllText(file), System.Globalization.CultureInfo.InvariantCulture);
        return [server, .. LinuxProcess.GetDescendants(server)];
    }
}
