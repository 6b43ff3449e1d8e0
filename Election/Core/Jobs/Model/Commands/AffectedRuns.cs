using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

/// <summary>The runs that a command starts, retries or dismisses. Each partition has a separate run.</summary>
internal sealed record AffectedRuns(long Count)
{
    public static AffectedRuns None { get; } = new(0);

    /// <summary>The earliest occurrence, with the offset in which it was due. Null if the runs are for none.</summary>
    public DateTimeOffset? First { get; init => field = JobState.NullIfImplausible(value); }

    /// <summary>The latest occurrence, with the offset in which it was due. Null if the runs are for none.</summary>
    public DateTimeOffset? Last { get; init => field = JobState.NullIfImplausible(value); }

    /// <summary>The ID of the time zone in which all occurrences were due, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Zone { get; init; }

    /// <summary>The earliest local time if the occurrences were due in different zones, and otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTime? FirstLocal { get; init; }

    /// <summary>The latest local time if the occurrences were due in different zones, and otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTime? LastLocal { get; init; }

    /// <summary>The partitions of the runs, or null if there are none.</summary>
    public KeyNames? Keys { get; init; }

    /// <inheritdoc cref="Omission.DidNotExist"/>
    [JsonPropertyName("omittedKeys")]
    public KeyNames? AbsentKeys { get; init; }

    /// <inheritdoc cref="Omission.WasNotDue"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KeyNames? NotDueKeys { get; init; }

    /// <inheritdoc cref="Omission.IsPaused"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KeyNames? PausedKeys { get; init; }

    /// <inheritdoc cref="Omission.HasUnknownZone"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KeyNames? UnknownZoneKeys { get; init; }

    /// <summary>The number of unfinished runs at the command's times and keys to which it cannot apply.</summary>
    [JsonPropertyName("spared")]
    public long IneligibleCount { get; init; }

    /// <summary>Describes one run without an occurrence for each key, where null is the leader.</summary>
    public static AffectedRuns Of(IReadOnlyCollection<string?> keys) => new(keys.Count) { Keys = KeyNames.Of(keys) };

    public static AffectedRuns Of(List<KeyOccurrences> runs)
    {
        if (runs.Count == 0)
            return None;

        var affected = new AffectedRuns(runs.Sum(each => each.Count))
        {
            First = runs.Min(each => each.First),
            Last = runs.Max(each => each.Last),
            Keys = KeyNames.Of(runs.Select(each => each.Key)),
        };
        if (runs.TrueForAll(each => each.Zone.Id == runs[0].Zone.Id))
            return affected with { Zone = runs[0].Zone.Id };

        return affected with
        {
            FirstLocal = runs.Min(each => each.First.DateTime),
            LastLocal = runs.Max(each => each.Last.DateTime),
        };
    }

    public AffectedRuns WithOmitted(RunSelection selection) => this with
    {
        AbsentKeys = KeyNames.Of(selection.KeysOmittedFor(Omission.DidNotExist)),
        NotDueKeys = KeyNames.Of(selection.KeysOmittedFor(Omission.WasNotDue)),
        PausedKeys = KeyNames.Of(selection.KeysOmittedFor(Omission.IsPaused)),
        UnknownZoneKeys = KeyNames.Of(selection.KeysOmittedFor(Omission.HasUnknownZone)),
    };

    /// <summary>Returns a sentence for each reason for which keys are omitted, or null if none is.</summary>
    public string? DescribeOmitted()
    {
        (KeyNames? Keys, string Reason)[] omissions =
        [
            (AbsentKeys, "they did not exist at that occurrence"),
            (NotDueKeys, "they were not due then in their time zones"),
            (PausedKeys, "they are paused, and run only if a command names the key"),
            (UnknownZoneKeys, "their time zones are unknown"),
        ];
        var sentences = omissions.Where(each => each.Keys is not null)
            .Select(each => $"Omitted, because {each.Reason}: {each.Keys}.");
        return string.Join(' ', sentences) is { Length: > 0 } text ? text : null;
    }
}
