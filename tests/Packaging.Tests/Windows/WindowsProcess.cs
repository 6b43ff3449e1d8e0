using System.Collections.Concurrent;
using System.Diagnostics;

namespace AspireElection.Tests.Windows;

/// <summary>A process under Wine and its output. Disposing it kills the process.</summary>
internal sealed class WindowsProcess : IDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly ConcurrentQueue<(long ReceivedAt, string Text)> _lines = new();
    private readonly Process _process;

    public WindowsProcess(ProcessStartInfo info)
    {
        _process = Process.Start(info)!;
        _process.StandardInput.Close();
        _process.OutputDataReceived += Record;
        _process.ErrorDataReceived += Record;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>The lines of standard output and standard error, with the timestamps of their arrival.</summary>
    public IEnumerable<(long ReceivedAt, string Text)> Lines => _lines;

    public string Output => string.Join('\n', _lines.Select(line => line.Text));

    public async Task WaitForOutputAsync(string text)
    {
        await Wait.UntilAsync(
            () => HasPrinted() || _process.HasExited, $"the process prints '{text}'", () => Output, Timeout);
        if (_process.HasExited)
            await WaitForExitAsync();
        Assert.True(HasPrinted(), $"The process exited without printing '{text}':\n{Output}");

        bool HasPrinted() => _lines.Any(line => line.Text.Contains(text, StringComparison.Ordinal));
    }

    public async Task<int> WaitForExitAsync()
    {
        await Wait.UntilAsync(() => _process.HasExited, "the process exits", () => Output, Timeout);
        await _process.WaitForExitAsync().WaitAsync(Timeout);
        return _process.ExitCode;
    }

    public void Kill() => _process.Kill();

    public void Dispose()
    {
        Kill();
        _process.Dispose();
    }

    private void Record(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is not null)
            _lines.Enqueue((Stopwatch.GetTimestamp(), line.Data));
    }
}
