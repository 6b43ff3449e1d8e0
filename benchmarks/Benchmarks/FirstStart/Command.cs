using System.Diagnostics;
using AspireElection.Tests;
using AspireElection.Tests.Servers;

namespace AspireElection.Benchmarks.FirstStart;

/// <summary>A running command such as <c>dotnet test</c>. Disposing it kills the command and its children.</summary>
internal sealed class Command : IDisposable
{
    private static readonly TimeSpan s_pollPeriod = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromMinutes(1);

    private readonly Process _process;
    private readonly LastLines _lastLines = new();

    public Command(ProcessStartInfo info, Action<string>? onLine = null)
    {
        info.RedirectStandardOutput = true;
        info.RedirectStandardError = true;
        _process = Process.Start(info)!;
        _process.OutputDataReceived += Receive;
        _process.ErrorDataReceived += Receive;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();

        void Receive(object sender, DataReceivedEventArgs line)
        {
            _lastLines.Add(line.Data);
            if (line.Data is not null)
                onLine?.Invoke(line.Data);
        }
    }

    /// <summary>Waits until the command has exited with code 0.</summary>
    /// <exception cref="InvalidOperationException">The command failed or exceeded the timeout.</exception>
    public async Task WaitForSuccessAsync(TimeSpan timeout, CancellationToken stop)
    {
        await WaitForExitAsync(timeout, stop);
        if (_process.ExitCode != 0)
            throw CreateError($"exited with code {_process.ExitCode}");
    }

    /// <summary>Polls a condition that the running command makes true.</summary>
    /// <exception cref="InvalidOperationException">The command exited first or exceeded the timeout.</exception>
    public async Task WaitUntilAsync(Func<Task<bool>> condition, TimeSpan timeout, CancellationToken stop)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(startedAt) < timeout)
        {
            var hadExited = _process.HasExited;
            if (await condition())
                return;
            if (hadExited)
                throw CreateError($"exited with code {_process.ExitCode}");

            await Task.Delay(s_pollPeriod, stop);
        }

        throw CreateError($"took more than {timeout.TotalMinutes} minutes");
    }

    /// <summary>Sends SIGTERM, and waits until the command has exited.</summary>
    public Task StopAsync(CancellationToken stop)
    {
        Signal.Send(_process.Id, Signal.Terminate);
        return WaitForExitAsync(s_stopTimeout, stop);
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.Dispose();
    }

    // Process.WaitForExitAsync would also wait for the build servers, which inherit the command's output.
    private Task WaitForExitAsync(TimeSpan timeout, CancellationToken stop) =>
        WaitUntilAsync(() => Task.FromResult(_process.HasExited), timeout, stop);

    private InvalidOperationException CreateError(string problem)
    {
        var info = _process.StartInfo;
        return new($"{info.FileName} {string.Join(' ', info.ArgumentList)} {problem}:\n{_lastLines}");
    }
}
