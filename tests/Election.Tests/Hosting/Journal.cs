using System.Collections.Concurrent;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Hosting;

/// <summary>Records the actions of services and jobs in order.</summary>
internal sealed class Journal
{
    private readonly ConcurrentQueue<string> _lines = new();

    public IReadOnlyList<string> Lines => [.. _lines];

    public void Write(string line) => _lines.Enqueue(line);

    public int Count(string line) => _lines.Count(written => written == line);

    public Task UntilAsync(string line, int times = 1) =>
        Poll.UntilAsync(() => Count(line) >= times, line, () => string.Join('\n', _lines));
}
