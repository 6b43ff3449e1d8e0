using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;

namespace AspireElection.DemoPlumbing;

/// <summary>A worker of the file demo: another instance of this application, running as a child process.</summary>
internal sealed class DemoWorker : IDisposable
{
    private static readonly TimeSpan s_killTimeout = TimeSpan.FromSeconds(5);

    private readonly Process _process;
    private readonly Task _outputRelay;
    private readonly DemoScreen _screen;
    private readonly int _number;
    private readonly TaskCompletionSource<DateTimeOffset> _becameLeader =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<DateTimeOffset> _lostLeadership =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _leaderKnown = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private DemoWorker(int number, ProcessStartInfo info, DemoScreen screen)
    {
        (_number, _screen) = (number, screen);
        _process = Process.Start(info)!;
        _outputRelay = Task.WhenAll(RelayAsync(_process.StandardOutput), RelayAsync(_process.StandardError));
    }

    /// <summary>How <see cref="Stop"/> reaches a worker, for display.</summary>
    public static string StopSignal => OperatingSystem.IsWindows() ? "end of input" : "SIGTERM";

    public string Id => $"n{_number}";

    public int ProcessId => _process.Id;

    /// <summary>Completes with the timestamp of the worker's BECAME LEADER event line.</summary>
    public Task<DateTimeOffset> BecameLeader => _becameLeader.Task;

    /// <summary>Completes with the timestamp of the worker's LOST LEADERSHIP event line.</summary>
    public Task<DateTimeOffset> LostLeadership => _lostLeadership.Task;

    /// <summary>Completes when the worker has become the leader or has observed one.</summary>
    public Task LeaderKnown => _leaderKnown.Task;

    /// <summary>
    /// Starts the worker with the 1-based index <paramref name="number"/>, using a file store in
    /// <paramref name="folder"/>.
    /// </summary>
    public static DemoWorker Start(int number, string folder, DemoScreen screen)
    {
        var self = Environment.ProcessPath!;
        var info = new ProcessStartInfo(self)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
        };
        if (OperatingSystem.IsWindows())
        {
            info.RedirectStandardInput = true;
            info.Environment[StopOnEndOfInput.Variable] = "1";
        }

        if (Path.GetFileNameWithoutExtension(self) == "dotnet")
            info.ArgumentList.Add(typeof(DemoWorker).Assembly.Location);
        string[] flags = ["--store", "file", "--lock-dir", folder, "--node-id", $"n{number}", "--status-line", "true"];
        foreach (var flag in flags)
            info.ArgumentList.Add(flag);
        // Settings inherited from the user's shell would change how the demo behaves.
        foreach (var setting in Setting.OfWorker)
            info.Environment.Remove(setting.Variable);
        return new DemoWorker(number, info, screen);
    }

    /// <summary>
    /// Requests a graceful shutdown: with SIGTERM, or on Windows by closing the worker's standard input.
    /// </summary>
    public void Stop()
    {
        if (_process.HasExited)
            return;
        if (OperatingSystem.IsWindows())
            _process.StandardInput.Close();
        else
            _process.Signal(PosixSignal.SIGTERM);
    }

    /// <summary>
    /// Waits until the worker has exited and all of its output is printed, and returns its exit code.
    /// </summary>
    public async Task<int> WaitForExitAsync(CancellationToken cancellationToken)
    {
        await _process.WaitForExitAsync(cancellationToken);
        await _outputRelay.WaitAsync(cancellationToken);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            // The demo's folder is deleted next, so the worker must no longer be writing to it.
            _process.WaitForExit(s_killTimeout);
        }

        _process.Dispose();
    }

    /// <summary>
    /// Relays a pipe on a dedicated thread. On Windows, reading a child's pipe blocks a thread, and the demo's six
    /// pipes would starve the thread pool.
    /// </summary>
    private Task RelayAsync(StreamReader lines) =>
        Task.Factory.StartNew(
            () => Relay(lines), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Relay(StreamReader lines)
    {
        while (lines.ReadLine() is { } line)
        {
            _screen.WriteNodeLine(_number, line);
            if (line.Contains("BECAME LEADER", StringComparison.Ordinal))
                _becameLeader.TrySetResult(ParseTimestamp(line));
            if (line.Contains("LOST LEADERSHIP", StringComparison.Ordinal))
                _lostLeadership.TrySetResult(ParseTimestamp(line));
            if (line.Contains("LEADER ", StringComparison.Ordinal) && line.Contains("term=", StringComparison.Ordinal))
                _leaderKnown.TrySetResult();
        }
    }

    private static DateTimeOffset ParseTimestamp(string line) =>
        DateTimeOffset.Parse(line.Split(' ')[0], CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
}
