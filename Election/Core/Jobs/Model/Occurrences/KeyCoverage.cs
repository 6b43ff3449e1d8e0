using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

/// <summary>Which occurrences a partition has not scheduled, because they were outside its key's times.</summary>
/// <param name="Through">
/// Each occurrence through this time was scheduled or is in a gap, and the key's present times and schedule apply to
/// the later ones. It is just before the position if that was ahead at the last change.
/// </param>
internal sealed record KeyCoverage(DateTimeOffset Through)
{
    /// <summary>A key needs a gap for each time that it has ended or was edited. The oldest are dropped.</summary>
    public const int MaxGaps = 16;

    /// <summary>The earlier stretches that were not scheduled, oldest first.</summary>
    public IReadOnlyList<CoverageGap> Gaps
    {
        get => field ?? [];
        init => field = [.. value?.Where(gap => gap?.IsPlausible == true).TakeLast(MaxGaps) ?? []];
    }

    /// <summary>Since when a key that has never had a known zone is planned in the job's, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ProvisionalSince { get; init => field = JobState.NullIfImplausible(value); }

    [JsonIgnore]
    public bool IsPlausible => JobState.NullIfImplausible(Through) is not null;

    /// <summary>Adds a half-open interval, unless it has no occurrence.</summary>
    public KeyCoverage WithGap(JobSchedule schedule, DateTimeOffset start, DateTimeOffset end)
    {
        if (!(schedule.Unbounded.NextAfter(start.AddTicks(-1)) < end))
            return this;

        var gap = new CoverageGap(start, end, schedule.ToString());
        return Gaps is [.., var last] && last.End == start && last.Schedule == gap.Schedule
            ? this with { Gaps = [.. Gaps.SkipLast(1), last with { End = end }] }
            : this with { Gaps = [.. Gaps, gap] };
    }

    /// <summary>Moves <see cref="Through"/> forward, and adds what it passes outside a schedule's times.</summary>
    public KeyCoverage ExtendTo(DateTimeOffset time, JobSchedule schedule)
    {
        var passed = new CoverageGap(Through.AddTicks(1), time.AddTicks(1), schedule.ToString());
        var outside = passed.Without(schedule.Begins ?? default, schedule.Ends ?? DateTimeOffset.MaxValue);
        return outside.Aggregate(this, (coverage, gap) => coverage.WithGap(schedule, gap.Start, gap.End)) with
        {
            Through = time,
        };
    }

    /// <summary>Removes and returns the parts of the gaps that lie in a half-open interval.</summary>
    public (KeyCoverage Remaining, List<CoverageGap> Taken) Take(DateTimeOffset start, DateTimeOffset end) => (
        this with { Gaps = [.. Gaps.SelectMany(gap => gap.Without(start, end))] },
        [.. Gaps.Select(gap => gap.Within(start, end)).Where(gap => gap.IsPlausible)]);

    /// <summary>Removes the dates for which an edited daily schedule has its own occurrences.</summary>
    public KeyCoverage WithoutDatesFrom(DateTime date) =>
        this with { Gaps = [.. Gaps.Select(gap => gap.Before(date))] };
}

/// <summary>A half-open interval in which a partition has scheduled nothing.</summary>
/// <param name="Start">The first time.</param>
/// <param name="End">The time after the last.</param>
/// <param name="Schedule">The expression with its zone that was in effect.</param>
internal sealed record CoverageGap(DateTimeOffset Start, DateTimeOffset End, string Schedule)
{
    [JsonIgnore]
    public bool IsPlausible => JobState.NullIfImplausible(Start) < JobState.NullIfImplausible(End);

    /// <summary>The result may be empty, and is then not plausible.</summary>
    public CoverageGap Within(DateTimeOffset start, DateTimeOffset end) =>
        this with { Start = start > Start ? start : Start, End = end < End ? end : End };

    public IEnumerable<CoverageGap> Without(DateTimeOffset start, DateTimeOffset end)
    {
        CoverageGap[] parts = start < end ? [Within(Start, start), Within(end, End)] : [this];
        return parts.Where(part => part.IsPlausible);
    }

    public CoverageGap Before(DateTime date)
    {
        var schedule = JobSchedule.ParseCron(Schedule);
        var end = schedule?.IsAtMostDaily(Start) == true ? schedule.FirstOnOrAfter(date) : null;
        return Within(Start, end ?? End);
    }
}
