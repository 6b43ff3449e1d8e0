using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Partitions;

/// <summary>The stored form of a <see cref="PartitionPlan"/>. It names each node once.</summary>
internal static class PlanFormat
{
    public const int Current = 1;

    private const int NoNode = -1;

    public static string Write(PartitionPlan plan)
    {
        OrderedDictionary<CandidateId, int> nodes = [];
        var (owners, successors) =
            (plan.Assignments.Select(a => IndexOf(a.Owner)).ToArray(),
                plan.Assignments.Select(a => IndexOf(a.Successor)).ToArray());
        StoredMove[] moves =
            [.. plan.Moves.Select(m => new StoredMove(m.At, IndexOf(m.From), IndexOf(m.To), m.Count, m.IsFailover))];
        var stored = new StoredPlan(
            Current,
            plan.Version,
            plan.Count,
            plan.Count == 0 ? plan.Keys : [],
            [.. nodes.Keys.Select(node => new StoredNode(node.NodeId, node.Incarnation))],
            owners,
            successors,
            [.. Enumerable.Range(0, owners.Length).Where(slot => plan.Assignments[slot].IsMoving)],
            moves,
            plan.IsRecovering,
            plan.KeyError)
        {
            ListedSince = WriteTimes(plan, listing => listing.ListedSince),
            AbsentAt = WriteTimes(plan, listing => listing.AbsentAt),
            Begins = WriteTimes(plan, listing => listing.Begins),
            Ends = WriteTimes(plan, listing => listing.Ends),
            ListedAt = plan.ListedAt,
            CreatedAt = plan.CreatedAt,
            OwedSince = plan.OwedSince,
            Application = plan.Application,
        };
        return JsonSerializer.Serialize(stored, PlanJson.Default.StoredPlan);

        int IndexOf(CandidateId? node)
        {
            if (node is not { } id)
                return NoNode;

            nodes.TryAdd(id, nodes.Count);
            return nodes[id];
        }
    }

    /// <summary>Returns the length of a text as a JSON string, without its quotes.</summary>
    public static int LengthOf(string text) => JsonEncodedText.Encode(text).EncodedUtf8Bytes.Length;

    /// <summary>Whether a later release wrote the plan, in which case it must not be replaced as damaged.</summary>
    public static bool IsNewer(string json) =>
        UntrustedJson.Parse(json, PlanJson.Default.StoredFormat)?.Format > Current;

    /// <summary>Returns null if the text is not a valid plan of the current format.</summary>
    public static PartitionPlan? Read(string json)
    {
        if (UntrustedJson.Parse(json, PlanJson.Default.StoredPlan) is not { } stored || !IsValid(stored))
            return null;
        var nodes = Array.ConvertAll(stored.Nodes, node => new CandidateId(node.NodeId, node.Incarnation));
        var moving = stored.Moving.ToHashSet();
        return new PartitionPlan(
            stored.Version,
            stored.Count,
            stored.Count == 0 ? stored.Keys : PartitionPlan.Unassigned(stored.Count).Keys,
            [
                .. stored.Owners.Select((owner, slot) =>
                    new Assignment(NodeAt(owner), NodeAt(stored.Successors[slot]), moving.Contains(slot))),
            ])
        {
            IsRecovering = stored.IsRecovering,
            KeyError = UntrustedText.Line(stored.KeyError),
            Listings = ReadListings(stored),
            ListedAt = JobState.NullIfImplausible(stored.ListedAt),
            CreatedAt = stored.CreatedAt,
            OwedSince = JobState.NullIfImplausible(stored.OwedSince),
            Application = stored.Application,
            Moves =
            [
                .. stored.Moves.Where(m => NodeAt(m.From) is not null && NodeAt(m.To) is not null)
                    .TakeLast(PartitionPlan.MaxMoves)
                    .Select(m => new PartitionMove(m.At, nodes[m.From], nodes[m.To], m.Count, m.IsFailover)),
            ],
        };

        CandidateId? NodeAt(int index) => index >= 0 && index < nodes.Length ? nodes[index] : null;
    }

    private static long[]? WriteTimes(PartitionPlan plan, Func<KeyListing, DateTimeOffset?> select)
    {
        if (plan.Listings.Values.All(listing => select(listing) is null))
            return null;

        var listings = plan.Keys.Select(key => key is null ? null : plan.Listings.GetValueOrDefault(key));
        return [.. listings.Select(listing => select(listing ?? KeyListing.None)?.ToUnixTimeMilliseconds() ?? 0)];
    }

    private static Dictionary<string, KeyListing> ReadListings(StoredPlan plan)
    {
        Dictionary<string, KeyListing> listings = [];
        foreach (var (slot, key) in plan.Keys.Index())
        {
            var listing = new KeyListing
            {
                ListedSince = ReadTime(plan.ListedSince, slot),
                AbsentAt = ReadTime(plan.AbsentAt, slot),
                Begins = ReadTime(plan.Begins, slot),
                Ends = ReadTime(plan.Ends, slot),
            };
            if (key is not null && listing != KeyListing.None)
                listings[key] = listing;
        }

        return listings;
    }

    /// <summary>Reads a time in Unix milliseconds. Returns null if it is 0, missing or invalid.</summary>
    public static DateTimeOffset? ReadTime(long[]? times, int index)
    {
        var time = times?.ElementAtOrDefault(index) ?? 0;
        var isValid = time > 0 && time <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
        return isValid ? DateTimeOffset.FromUnixTimeMilliseconds(time) : null;
    }

    private static bool IsValid(StoredPlan plan) =>
        plan is { Format: Current, Version: >= 0 and < long.MaxValue, Count: >= 0 } &&
        plan.Owners.Length <= PartitionElections.MaxPartitions &&
        plan.Owners.Length == (plan.Count == 0 ? plan.Keys.Count : plan.Count) &&
        plan.Successors.Length == plan.Owners.Length &&
        Array.TrueForAll(plan.Nodes, node => node is not null) &&
        Array.TrueForAll(plan.Moves, move => move is not null) &&
        plan.Keys.OfType<string>().CountBy(key => key).All(key => key.Value == 1);
}

internal sealed record StoredFormat(int Format);

internal sealed record StoredNode(string NodeId, string Incarnation);

internal sealed record StoredMove(DateTimeOffset At, int From, int To, int Count, bool IsFailover);

internal sealed record StoredPlan(
    int Format,
    long Version,
    int Count,
    IReadOnlyList<string?> Keys,
    StoredNode[] Nodes,
    int[] Owners,
    int[] Successors,
    int[] Moving,
    StoredMove[] Moves,
    bool IsRecovering,
    string? KeyError)
{
    /// <summary>For each slot, its key's <see cref="KeyListing.ListedSince"/> in Unix milliseconds, or 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long[]? ListedSince { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long[]? AbsentAt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long[]? Begins { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long[]? Ends { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ListedAt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? CreatedAt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? OwedSince { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Application { get; init; }
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(StoredFormat))]
[JsonSerializable(typeof(StoredPlan))]
[JsonSerializable(typeof(StoredSupplement))]
[JsonSerializable(typeof(Dictionary<string, DateTimeOffset>))]
internal sealed partial class PlanJson : JsonSerializerContext;
