using System.Diagnostics;
using System.Threading.Channels;

namespace AspireElection.Tests.Servers;

/// <summary>A process that reads one command per line, and responds with lines that start with a keyword.</summary>
internal abstract class ControlledProcess : IAsyncDisposable
{
    private readonly string _name;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly List<string> _skipped = [];
    private readonly LastLines _errors = new();

    protected ControlledProcess(string name, ProcessStartInfo info)
    {
        _name = name;
        info.RedirectStandardInput = info.RedirectStandardOutput = info.RedirectStandardError = true;
        Process = Process.Start(info)!;
        Process.OutputDataReceived +=
            (_, line) => _ = line.Data is null ? _lines.Writer.TryComplete() : _lines.Writer.TryWrite(line.Data);
        Process.ErrorDataReceived += (_, line) => _errors.Add(line.Data);
        Process.BeginOutputReadLine();
        Process.BeginErrorReadLine();
    }

    protected Process Process { get; }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (!Process.HasExited)
            Process.Kill();
        await Process.WaitForExitAsync();
        Process.Dispose();
    }

    protected void SendCommand(string command)
    {
        Process.StandardInput.WriteLine(command);
        Process.StandardInput.Flush();
    }

    /// <summary>
    /// Returns the next output line of the process that starts with the keyword. Other lines are kept for later calls.
    /// </summary>
    protected async Task<string> WaitForLineAsync(string keyword, TimeSpan timeout)
    {
        if (_skipped.FindIndex(l => StartsWithKeyword(l, keyword)) is >= 0 and var found)
        {
            var skippedLine = _skipped[found];
            _skipped.RemoveAt(found);
            return skippedLine;
        }

        using var timeoutSource = new CancellationTokenSource(timeout);
        try
        {
            while (true)
            {
                var line = await _lines.Reader.ReadAsync(timeoutSource.Token);
                if (StartsWithKeyword(line, keyword))
                    return line;
                _skipped.Add(line);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ChannelClosedException)
        {
            throw new TimeoutException($"{_name} did not print '{keyword}': {_errors}", exception);
        }
    }

    /// <summary>Returns and clears the output lines that were skipped while waiting for a keyword.</summary>
    protected IReadOnlyList<string> TakeSkippedLines()
    {
        var all = _skipped.ToList();
        _skipped.Clear();
        return all;
    }

    private static bool StartsWithKeyword(string line, string keyword) => line.Split(' ', 2)[0] == keyword;
}
