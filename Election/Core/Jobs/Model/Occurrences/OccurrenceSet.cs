using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>An immutable set of cron occurrences. A change without an effect returns the same instance.</summary>
/// <param name="Ranges">The ranges by their first occurrence. Those of different schedules can overlap.</param>
internal sealed record OccurrenceSet(IReadOnlyList<OccurrenceRange> Ranges)
{
    /// <summary>Keeps a stored set within about 10 KB.</summary>
    public const int MaxRanges = 64;

    public static OccurrenceSet Empty { get; } = new([]);

    public bool IsEmpty => Ranges.Count == 0;

    public long Count => Ranges.Sum(range => range.Count);

    /// <summary>Omits damaged ranges.</summary>
    public static OccurrenceSet FromStored(IReadOnlyList<OccurrenceRange?>? stored)
    {
        var valid = stored?.OfType<OccurrenceRange>().Where(range => range.IsPlausible) ?? [];
        return Of(valid.TakeLast(MaxRanges).Select(r => r with { Schedule = UntrustedText.Line(r.Schedule) }));
    }

    /// <summary>Returns one occurrence with its outcome, or null if the set lacks it.</summary>
    public OccurrenceRange? Find(DateTimeOffset time) => Between(time, time).Ranges is [var found, ..] ? found : null;

    public bool Contains(DateTimeOffset time) => Find(time) is not null;

    /// <summary>Returns the first occurrence from one time through another that is not in a span, or null.</summary>
    public DateTimeOffset? FindFirst(DateTimeOffset from, DateTimeOffset through) =>
        Between(from, through).Ranges.FirstOrDefault(range => !range.IsSpan)?.First;

    /// <summary>Returns the part from one time through another, with the spans that lie within those times.</summary>
    public OccurrenceSet Between(DateTimeOffset from, DateTimeOffset through) =>
        With(Ranges.Select(range => range.Slice(from, through)).OfType<OccurrenceRange>());

    public OccurrenceSet Without(DateTimeOffset from, DateTimeOffset through) =>
        With(Ranges.SelectMany(range => range.Without(from, through)));

    /// <summary>Removes the occurrences of a range, but not those of another schedule that lie between them.</summary>
    public OccurrenceSet Without(OccurrenceRange removed) => removed.IsSpan ? this : With(Ranges.SelectMany(range =>
    {
        var isComparable = removed.Through is null || range.Schedule == removed.Schedule ||
            (range.Through is null && removed.Slice(range.First, range.First) is not null);
        return isComparable ? range.Without(removed.First, removed.Last) : [range];
    }));

    /// <summary>Adds a range, which replaces what the set has about its occurrences.</summary>
    public OccurrenceSet Add(OccurrenceRange added)
    {
        List<OccurrenceRange> joined = [];
        foreach (var range in Without(added).Ranges.Append(added).OrderBy(range => range.First))
        {
            if (joined is [.., var last] && HaveSameOutcome(last, range) && last.IsFollowedBy(range))
                joined[^1] = last.Join(range);
            else
                joined.Add(range);
        }

        return With(joined);
    }

    public OccurrenceSet Change(Func<OccurrenceRange, OccurrenceRange> change) => With(Ranges.Select(change));

    /// <summary>Joins consecutive ranges, which loses only the details of their outcomes, until the set fits.</summary>
    public OccurrenceSet JoinTo(int count)
    {
        var ranges = Ranges.ToList();
        while (ranges.Count > count)
        {
            // Ranges that are due at different times are joined last, because the earlier one has to wait longer.
            var index = Enumerable.Range(0, ranges.Count - 1)
                .Where(at => ranges[at].RepeatAt is null == ranges[at + 1].RepeatAt is null)
                .OrderBy(at => (ranges[at].RepeatAt - ranges[at + 1].RepeatAt)?.Duration())
                .FirstOrDefault(at => ranges[at].IsFollowedBy(ranges[at + 1]), -1);
            if (index < 0)
                break;

            ranges[index] = ranges[index].Join(ranges[index + 1]);
            ranges.RemoveAt(index + 1);
        }

        return With(ranges);
    }

    /// <summary>Makes the set fit, if necessary by merging its oldest ranges into a span.</summary>
    public OccurrenceSet LimitTo(int count)
    {
        var joined = JoinTo(count);
        var excess = joined.Ranges.Count - count;
        if (excess <= 0)
            return joined;

        var span = joined.Ranges.Take(excess + 1).Aggregate((earlier, later) => earlier.Join(later));
        return new([span with { Schedule = null }, .. joined.Ranges.Skip(excess + 1)]);
    }

    public bool Equals(OccurrenceSet? other) => other is not null && Ranges.SequenceEqual(other.Ranges);

    public override int GetHashCode() => Ranges.Count;

    private static OccurrenceSet Of(IEnumerable<OccurrenceRange> ranges) =>
        ranges.OrderBy(range => range.First).ToList() is { Count: > 0 } ordered ? new(ordered) : Empty;

    private static bool HaveSameOutcome(OccurrenceRange one, OccurrenceRange other) =>
        (one.Outcome, one.Attempts, one.RepeatAt) == (other.Outcome, other.Attempts, other.RepeatAt);

    private OccurrenceSet With(IEnumerable<OccurrenceRange> ranges) =>
        Of(ranges) is var changed && changed == this ? this : changed;
}
