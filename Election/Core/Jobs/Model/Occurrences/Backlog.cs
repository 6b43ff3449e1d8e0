using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

/// <summary>
/// The occurrences of a cron job that are behind its schedule position and have not succeeded, apart from a current run
/// that is still open. An occurrence is either listed or owed.
/// </summary>
internal sealed record Backlog
{
    public static Backlog None { get; } = new();

    /// <summary>The occurrences that only an operator runs or dismisses.</summary>
    [JsonIgnore]
    public OccurrenceSet Listed { get; private init; } = OccurrenceSet.Empty;

    /// <summary>The occurrences that run by themselves.</summary>
    [JsonIgnore]
    public OccurrenceSet Owed { get; private init; } = OccurrenceSet.Empty;

    /// <summary>When <see cref="JobSchedule.RunEveryOccurrence"/> was first stored, or null if it is not set.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? OwedSince { get; init => field = JobState.NullIfImplausible(value); }

    /// <summary>Whether the key source has removed the partition's key. Nothing runs unless the key returns.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRemoved { get; init; }

    [JsonPropertyName("listed")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<OccurrenceRange?>? StoredListed
    {
        get => Listed.IsEmpty ? null : Listed.Ranges;
        init => Listed = OccurrenceSet.FromStored(value);
    }

    [JsonPropertyName("owed")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<OccurrenceRange?>? StoredOwed
    {
        get => Owed.IsEmpty ? null : Owed.Ranges;
        init => Owed = OccurrenceSet.FromStored(value);
    }

    [JsonIgnore]
    public bool IsEmpty => Listed.IsEmpty && Owed.IsEmpty;

    /// <summary>What an operator should know about: what is listed, and what is owed but does not succeed.</summary>
    [JsonIgnore]
    public OccurrenceSet Unfinished => Owed.IsEmpty
        ? Listed
        : new([.. Listed.Ranges.Concat(Owed.Ranges.Where(IsUnfinished)).OrderBy(range => range.First)]);

    public OccurrenceRange? Find(DateTimeOffset time) => Listed.Find(time) ?? Owed.Find(time);

    public bool Contains(DateTimeOffset time) => Find(time) is not null;

    /// <summary>Returns the latest of the <see cref="Unfinished"/> occurrences, oldest first.</summary>
    public IReadOnlyList<UnfinishedRun> ListLatest(int count)
    {
        var runs = Unfinished.Ranges.SelectMany(range =>
            range.ListLatest().Take(count).Select(time => new UnfinishedRun(time, range.Outcome, range.Attempts)));
        return [.. runs.DistinctBy(run => run.Time).OrderBy(run => run.Time).TakeLast(count)];
    }

    public Backlog List(OccurrenceRange range) =>
        With(Listed.Add(range with { RepeatAt = null }), Owed.Without(range));

    public Backlog Owe(OccurrenceRange range) => With(Listed.Without(range), Owed.Add(range));

    public Backlog Remove(DateTimeOffset time) => Remove(time, time);

    /// <summary>Removes the occurrences from one time through another.</summary>
    public Backlog Remove(DateTimeOffset from, DateTimeOffset through) =>
        IsEmpty ? this : With(Listed.Without(from, through), Owed.Without(from, through));

    public Backlog Remove(OccurrenceRange span) => With(new([.. Listed.Ranges.Where(range => range != span)]), Owed);

    /// <summary>Removes the <see cref="Unfinished"/> occurrences from one time through another.</summary>
    public Backlog Dismiss(DateTimeOffset from, DateTimeOffset through)
    {
        var failed = Owed.Between(from, through).Ranges.Where(IsUnfinished);
        return With(Listed.Without(from, through), failed.Aggregate(Owed, (owed, range) => owed.Without(range)));
    }

    /// <summary>Lists the owed occurrences through a time, with another outcome if one is given.</summary>
    public Backlog StopOwing(DateTimeOffset through, string? outcome = null) =>
        Owed.Between(DateTimeOffset.MinValue, through).Ranges.Aggregate(this, (backlog, range) =>
            backlog.List(range with { Outcome = outcome ?? range.Outcome }));

    /// <summary>Lists the owed ranges that cannot run, because this node lacks their time zone.</summary>
    public Backlog ListOwedSpans()
    {
        var spans = Owed.Ranges.Where(range => range.IsSpan).ToList();
        var listed = spans.Aggregate(Listed, (set, span) => set.Add(span with { RepeatAt = null }));
        return spans.Count == 0 ? this : With(listed, new([.. Owed.Ranges.Except(spans)]));
    }

    public Backlog ChangeOwed(Func<OccurrenceRange, OccurrenceRange> change) => With(Listed, Owed.Change(change));

    /// <summary>Joins owed ranges so that they can be stored. A span cannot run, so too many may remain.</summary>
    public Backlog JoinOwed() => With(Listed, Owed.JoinTo(OccurrenceSet.MaxRanges));

    /// <summary>Returns the smallest form that still counts every occurrence.</summary>
    public Backlog Compact() => this with { Listed = Listed.LimitTo(1) };

    private bool IsUnfinished(OccurrenceRange owed) => owed.Attempts > 0 || IsRemoved;

    private Backlog With(OccurrenceSet listed, OccurrenceSet owed) =>
        this with { Listed = listed.LimitTo(OccurrenceSet.MaxRanges), Owed = owed };
}
