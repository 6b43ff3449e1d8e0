using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>The runs that a command starts, retries or dismisses. Each partition has a separate run.</summary>
internal sealed record AffectedRuns(long Count)
{
    public static AffectedRuns None { get; } = new(0);

    /// <summary>The earliest occurrence, or null if the runs are for none.</summary>
    public DateTimeOffset? First { get; init => field = JobState.NullIfImplausible(value); }

    /// <summary>The latest occurrence, or null if the runs are for none.</summary>
    public DateTimeOffset? Last { get; init => field = JobState.NullIfImplausible(value); }

    /// <summary>The partitions of the runs, or null if there are none.</summary>
    public KeyNames? Keys { get; init; }

    /// <summary>The keys of <see cref="RunSelection.OmittedKeys"/>, or null if there are none.</summary>
    public KeyNames? OmittedKeys { get; init; }

    /// <summary>The number of unfinished runs at the command's times and keys to which it cannot apply.</summary>
    public long Spared { get; init; }

    /// <summary>Describes one run for each key, where null is the leader.</summary>
    public static AffectedRuns Of(IReadOnlyCollection<string?> keys, DateTimeOffset? occurrence) =>
        new(keys.Count) { First = occurrence, Last = occurrence, Keys = KeyNames.Of(keys) };

    public static AffectedRuns Of(List<(string? Key, OccurrenceRange Range)> ranges) => ranges.Count == 0
        ? None
        : new(ranges.Sum(each => each.Range.Count))
        {
            First = ranges.Min(each => each.Range.First),
            Last = ranges.Max(each => each.Range.Last),
            Keys = KeyNames.Of(ranges.Select(each => each.Key)),
        };
}

/// <summary>Any number of keys, for display.</summary>
/// <param name="Count">The number of all keys.</param>
/// <param name="Names">The first keys.</param>
internal sealed record KeyNames(int Count, IReadOnlyList<string> Names)
{
    private const int MaxNames = 10;
    private const int MaxLength = 40;

    public IReadOnlyList<string> Names { get; init => field = Shorten(value); } = Shorten(Names);

    /// <summary>Returns null if there is no key.</summary>
    public static KeyNames? Of(IEnumerable<string?> keys)
    {
        var all = keys.OfType<string>().Distinct().Order(StringComparer.Ordinal).ToList();
        return all.Count == 0 ? null : new(all.Count, all);
    }

    public override string ToString() => string.Join(", ", Names) +
        (Count > Names.Count ? FormattableString.Invariant($" and {Count - Names.Count} more") : "");

    private static List<string> Shorten(IReadOnlyList<string>? names) =>
        [.. (names ?? []).Take(MaxNames).Select(name => UntrustedText.Line(name, MaxLength))];
}
