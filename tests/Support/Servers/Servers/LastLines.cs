using System.Collections.Concurrent;

namespace AspireElection.Tests.Servers;

/// <summary>The last lines that a process printed, for the message of a failed test.</summary>
internal sealed class LastLines
{
    private const int MaxLines = 50;

    private readonly ConcurrentQueue<string> _lines = new();

    public void Add(string? line)
    {
        if (line is null)
            return;
        _lines.Enqueue(line);
        while (_lines.Count > MaxLines)
            _lines.TryDequeue(out _);
    }

    public void Clear() => _lines.Clear();

    public override string ToString() => string.Join('\n', _lines);
}
