using AspireElection.Jobs;
using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>Restores earlier commands and job records on any simulated store, by replacing what reads return.</summary>
internal sealed class Backups(Cluster cluster)
{
    private static readonly string s_commands = JobCommands.ElectionOf(Tests.Histories.History.Election);

    private readonly HashSet<(string Election, string Key)> _restored = [];
    private readonly Dictionary<(string Election, string Key), string> _current = [];
    private Dictionary<(string Election, string Key), string> _backup = [];

    public long RestoredAt { get; private set; } = long.MinValue / 2;

    public void Create() => _backup = new(_current);

    public void Restore(bool includesRecords)
    {
        cluster.History.Log.Note($"the commands{(includesRecords ? " and job records" : "")} are restored");
        _restored.UnionWith(_current.Keys.Where(entry => includesRecords || entry.Election == s_commands));
        RestoredAt = cluster.Now;
    }

    public void OnWritten(string election, string key, string value)
    {
        if (election == s_commands || key.StartsWith(JobState.KeyPrefix, StringComparison.Ordinal))
            _current[(election, key)] = value;
        _restored.Remove((election, key));
    }

    /// <summary>Returns the function that replaces the restored entries in the result of a read that begins.</summary>
    public Func<IReadOnlyDictionary<string, string>, IReadOnlyDictionary<string, string>> OnReading(string election)
    {
        // A read that overlaps a write may return the entry from before the restore, which a real store has lost.
        var restoredAtStart = _restored.Where(entry => entry.Election == election).Select(e => e.Key).ToHashSet();
        return entries => OnRead(election, entries, restoredAtStart);
    }

    private Dictionary<string, string> OnRead(
        string election, IReadOnlyDictionary<string, string> entries, HashSet<string> restoredAtStart)
    {
        Dictionary<string, string> result = [];
        foreach (var (key, value) in entries)
        {
            // A read also reveals the writes that were not acknowledged.
            if (!_restored.Contains((election, key)) && !restoredAtStart.Contains(key))
                OnWritten(election, key, result[key] = value);
            else if (_backup.TryGetValue((election, key), out var earlier))
                result[key] = earlier;
        }

        return result;
    }
}
