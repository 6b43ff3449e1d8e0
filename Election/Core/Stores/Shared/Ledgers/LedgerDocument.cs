namespace AspireElection.Stores;

/// <summary>The complete ledger of an election as of one term.</summary>
internal sealed record LedgerDocument(Dictionary<string, string> Values, Dictionary<string, List<string>> Logs)
{
    public IReadOnlyDictionary<string, string> Read(string prefix) =>
        Values.Where(v => v.Key.StartsWith(prefix, StringComparison.Ordinal)).ToDictionary();

    public IReadOnlyList<string> ReadLog(string log) => [.. Logs.GetValueOrDefault(log, [])];

    public void Append(string log, string entry, int keep)
    {
        if (!Logs.TryGetValue(log, out var entries))
            Logs[log] = entries = [];
        entries.Add(entry);
        entries.RemoveRange(0, Math.Max(0, entries.Count - keep));
    }
}
