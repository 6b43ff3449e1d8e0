using System.Collections.Concurrent;
using System.Text;

namespace AspireElection.DemoPlumbing;

/// <summary>
/// Writes lines immediately on a dedicated thread, so that a suspended terminal or a full pipe cannot block the
/// election or HTTP requests. Lines are dropped while the queue is full.
/// </summary>
internal sealed class LineWriter : IDisposable
{
    private const int Capacity = 1024;

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromMilliseconds(500);

    private readonly BlockingCollection<string> _lines = new(Capacity);
    private readonly Stream _output;
    private readonly Thread _thread;

    public LineWriter(Stream output)
    {
        _output = output;
        _thread = new Thread(WriteAll) { IsBackground = true, Name = "event lines" };
        _thread.Start();
    }

    public void Write(string line)
    {
        // Lines that are written after disposal are dropped.
        if (!_lines.IsAddingCompleted)
            _lines.TryAdd(line);
    }

    /// <summary>Flushes the queued lines, waiting for a limited time.</summary>
    public void Dispose()
    {
        _lines.CompleteAdding();
        _thread.Join(FlushTimeout);
    }

    private void WriteAll()
    {
        var isOpen = true;
        foreach (var line in _lines.GetConsumingEnumerable())
        {
            if (!isOpen)
                continue;
            try
            {
                _output.Write(Encoding.UTF8.GetBytes(line + '\n'));
                _output.Flush();
            }
            catch (Exception exception)
                when (exception is IOException or ObjectDisposedException or UnauthorizedAccessException)
            {
                // The reader has closed the pipe, or the process is exiting. The election continues without output.
                isOpen = false;
            }
        }
    }
}
