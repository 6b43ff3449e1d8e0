using System.Globalization;

namespace AspireElection.Tests.Histories;

/// <summary>
/// The event log of a simulated history. It keeps the latest entries for display, and a hash of all entries to compare
/// two runs of the same seed.
/// </summary>
internal sealed class HistoryLog(TrueTime time)
{
    private const int Capacity = 400;

    private readonly Entry[] _last = new Entry[Capacity];
    private long _count;

    /// <summary>An order-dependent hash of all log entries so far.</summary>
    public ulong Hash { get; private set; } = 14695981039346656037;

    /// <summary>Whether requests are kept for display. They are part of the hash either way.</summary>
    public bool ShowsRequests { get; init; } = true;

    /// <summary>Adds a scheduling step of a simulated process to the log's hash without creating a log entry.</summary>
    public void OnStep(int node) => Mix((ulong)time.Now * 31 + (ulong)node);

    public void OnRequestSent(int node, string text) => Add(new Entry(time.Now, node, "sends", text));

    public void OnRequestServed(int node, string text) => Add(new Entry(time.Now, node, "is served:", text));

    public void Note(string text) => Add(new Entry(time.Now, -1, string.Empty, text));

    public IReadOnlyList<string> Lines()
    {
        var lines = new List<string>();
        for (var i = Math.Max(0, _count - Capacity); i < _count; i++)
        {
            var entry = _last[i % Capacity];
            var prefix = entry.Node < 0 ? string.Empty : $"node {entry.Node} {entry.Verb} ";
            lines.Add(
                string.Create(CultureInfo.InvariantCulture, $"{entry.At / 1e4,12:0.000} ms  {prefix}{entry.Text}"));
        }

        return lines;
    }

    private void Add(Entry entry)
    {
        if (ShowsRequests || entry.Node < 0)
            _last[_count++ % Capacity] = entry;
        Mix((ulong)entry.At);
        Mix((ulong)entry.Node);
        foreach (var character in entry.Text)
            Mix(character);
    }

    private void Mix(ulong value) => Hash = (Hash ^ value) * 1099511628211;

    private readonly record struct Entry(long At, int Node, string Verb, string Text);
}
