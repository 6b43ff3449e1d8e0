using System.Text.Json;
using System.Text.Json.Nodes;
using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>The ledger entries of one job, as text.</summary>
internal sealed class StoredJob
{
    public const string Name = "job";
    public const string StateKey = JobState.KeyPrefix + Name;
    public const string RunsKey = StateKey + "/runs";

    private const string ControlKey = StateKey + "/control";

    // The fields that the release at 3ea953a knows. It drops all others from the three keys that it writes.
    private static readonly string[] PlanFields =
    [
        "scheduled", "retryAt", "heldUntil", "dueSince", "firstAttemptUntil", "gracePeriod", "firstTerm", "isFailing",
        "unfinished", "failures", "failedRuns", "level", "crashes", "keyRequest",
    ];
    private static readonly string[] RunFields =
    [
        "started", "node", "term", "version", "outcome", "durationMs", "error", "errorType", "traceId", "retries",
        "firstStarted", "firstError", "returnedAfterCancellation",
    ];
    private static readonly string[] ControlFields = ["isPaused", "pause", "isDisabled", "resumedAt", "runRequest"];

    private readonly Dictionary<string, string> _entries;
    private readonly int _hash;

    private StoredJob(Dictionary<string, string> entries)
    {
        _entries = entries;
        _hash = entries.Aggregate(0, (hash, entry) => hash ^ HashCode.Combine(entry.Key, entry.Value));
    }

    public static StoredJob Empty { get; } = new([]);

    public IReadOnlyDictionary<string, string> Entries => _entries;

    /// <summary>What an application reads.</summary>
    public JobState State => field ??= RecordReader.Read(_entries, Name).ForDisplay(Name)!;

    public List<KeyValuePair<string, string>> FindChanges(IEnumerable<KeyValuePair<string, string>> entries) =>
        [.. entries.Where(entry => _entries.GetValueOrDefault(entry.Key) != entry.Value)];

    public StoredJob Write(IEnumerable<KeyValuePair<string, string>> changes)
    {
        Dictionary<string, string> entries = new(_entries);
        foreach (var (key, value) in changes)
            entries[key] = value;
        return new(entries);
    }

    /// <summary>Returns the record as it would be if only earlier releases had written it.</summary>
    public StoredJob WithoutNewFields()
    {
        Dictionary<string, string> entries = new(_entries);
        AddBacklogKeys(entries);
        // A store that was rolled back to that release has the canceled versions under a separate key.
        if (JsonNode.Parse(entries.GetValueOrDefault(StateKey, "{}"))!["plan"]?["canceledVersions"] is { } canceled)
            entries[StateKey + "/canceled"] = canceled.ToJsonString();

        Rewrite(StateKey, state => Keep(state["plan"], PlanFields));
        Rewrite(RunsKey, runs => runs.AsArray().ToList().ForEach(run => Keep(run, RunFields)));
        Rewrite(ControlKey, control => Keep(control, ControlFields));
        return new(entries);

        void Rewrite(string key, Action<JsonNode> change)
        {
            if (!entries.TryGetValue(key, out var json))
                return;

            var node = JsonNode.Parse(json)!;
            change(node);
            entries[key] = node.ToJsonString();
        }
    }

    public override bool Equals(object? obj) =>
        obj is StoredJob other && _entries.Count == other._entries.Count && FindChanges(other._entries).Count == 0;

    public override int GetHashCode() => _hash;

    /// <summary>Those releases write the list and the backlog's copy first, so neither is behind the plan.</summary>
    private static void AddBacklogKeys(Dictionary<string, string> entries)
    {
        var record = RecordReader.Read(entries, Name);
        if (record.Unfinished.Term > 0)
        {
            var list = record.Unfinished with { ServedRetry = record.ServedRetry };
            entries[StateKey + UnfinishedList.KeySuffix] = list.ToJson();
        }

        if (record.Backlog != Backlog.None || record.Copy is not null)
        {
            var copy = new BacklogCopy(record.Unfinished.Term, record.Backlog, record.Unfinished.Runs.Count);
            entries[StateKey + BacklogCopy.KeySuffix] =
                JsonSerializer.Serialize(copy, RunRecordsJson.Default.BacklogCopy);
        }
    }

    private static void Keep(JsonNode? node, string[] fields)
    {
        var members = node?.AsObject() ?? [];
        foreach (var name in members.Select(member => member.Key).Except(fields).ToList())
            members.Remove(name);
    }
}
