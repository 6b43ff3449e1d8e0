using System.Diagnostics;
using System.Threading.Channels;

namespace AspireElection.Stores.Tests.Servers;

/// <summary>A process that reads one command per line, and responds with lines that start with a keyword.</summary>
internal abstract class OrderedProcess : IAsyncDisposable
{
    private readonly string _name;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly List<string> _passedOver = [];
    private readonly LastLines _errors = new();

    protected OrderedProcess(string name, ProcessStartInfo info)
    {
        _name = name;
        info.RedirectStandardInput = info.RedirectStandardOutput = info.RedirectStandardError = true;
        Process = Process.Start(info)!;
        Process.OutputDataReceived += (_, line) => _ = line.Data is null ? _lines.Writer.TryComplete() : _lines.Writer.TryWrite(line.Data);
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

    protected void Order(string order)
    {
        Process.StandardInput.WriteLine(order);
        Process.StandardInput.Flush();
    }

    /// <summary>Returns the next line that starts with the keyword. Other lines are kept for later calls.</summary>
    protected async Task<string> SaysAsync(string word, TimeSpan patience)
    {
        if (_passedOver.FindIndex(l => Says(l, word)) is >= 0 and var found)
        {
            var said = _passedOver[found];
            _passedOver.RemoveAt(found);
            return said;
        }

        using var limit = new CancellationTokenSource(patience);
        try
        {
            while (true)
            {
                var line = await _lines.Reader.ReadAsync(limit.Token);
                if (Says(line, word))
                    return line;
                _passedOver.Add(line);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ChannelClosedException)
        {
            throw new TimeoutException($"{_name} did not print '{word}': {_errors}", exception);
        }
    }

    /// <summary>Returns and clears the lines that no call has consumed.</summary>
    protected IReadOnlyList<string> PassedOver()
    {
        var all = _passedOver.ToList();
        _passedOver.Clear();
        return all;
    }

    private static bool Says(string line, string word) => line.Split(' ', 2)[0] == word;
}
