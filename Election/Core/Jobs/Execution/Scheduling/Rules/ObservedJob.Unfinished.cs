namespace AspireElection.Jobs;

// The occurrences that have not succeeded, for an operator.
internal sealed partial record ObservedJob
{
    /// <summary>Whether the key source has removed the partition's key, so that only dismissals apply.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>The times in which the partition's occurrences can run. Others can only be dismissed.</summary>
    public TimeRange KeyTimes =>
        new(Plan.Begins ?? TimeRange.All.From, Plan.Ends?.AddTicks(-1) ?? TimeRange.All.Through);

    private OccurrenceZones Zones => new(Record);

    /// <summary>Returns an unfinished occurrence, or the span that is shown with its time, or null.</summary>
    public OccurrenceRange? FindUnfinished(DateTimeOffset time) =>
        Record.Backlog.Listed.Ranges.FirstOrDefault(range => range.IsSpan && range.Last == time) ??
        ListNamed(new(time, time)).FirstOrDefault();

    public long CountUnfinished(TimeRange times) => ListStored(times).Concat(ListOpen(times)).Sum(range => range.Count);

    public IEnumerable<OccurrenceRange> ListRetryable(TimeRange times) =>
        times.Intersect(KeyTimes) is { IsEmpty: false } within && !IsRemoved ? ListNamed(within) : [];

    /// <summary>A current run that is still being attempted stays.</summary>
    public IEnumerable<OccurrenceRange> ListDismissible(TimeRange times) =>
        ListStored(times).Concat(IsRemoved ? ListOpen(times) : []);

    public KeyOccurrences Describe(OccurrenceRange range) =>
        new(Commands.Key, Zones.Of(range), range.First, range.Last, range.Count);

    /// <inheritdoc cref="OccurrenceZones.Of(DateTimeOffset)"/>
    public KeyOccurrences Describe(DateTimeOffset time) => new(Commands.Key, Zones.Of(time), time);

    /// <summary>Returns the times within some limits whose occurrences have the dates of a filter.</summary>
    /// <remarks>
    /// A date has other times in each zone in which occurrences were due. Keys with only one zone get the same times,
    /// so that they can share a stored command.
    /// </remarks>
    public List<TimeRange> ResolveDates(RunFilter filter, TimeRange limits, DateTimeOffset now)
    {
        if (!filter.HasDates)
            return [limits];

        var ranges = ListOutstanding(now).ConvertAll(each => Describe(each.Range));
        List<TimeRange> resolved = [];
        var from = limits.From;
        foreach (var (index, range) in ranges.Index())
        {
            var next = ranges.ElementAtOrDefault(index + 1);
            if (next?.Zone.Id == range.Zone.Id)
                continue;

            var inZone = new TimeRange(from, next is null ? limits.Through : range.Last).Intersect(limits);
            resolved.Add(inZone.Intersect(TimeRange.OfDates(filter.FromDate, filter.ThroughDate, range.Zone)));
            from = next?.First > range.Last ? next.First : range.Last.AddSeconds(1);
        }

        return resolved.FindAll(times => !times.IsEmpty);
    }

    /// <summary>Returns the recorded occurrence of a local date, whichever schedule it belongs to, or null.</summary>
    public KeyOccurrences? FindOccurrenceOn(DateOnly date, DateTimeOffset now)
    {
        var outstanding =
            from each in ListOutstanding(now)
            let times = TimeRange.OfDates(date, date, Zones.Of(each.Range))
            let slice = each.Range.Slice(times.From, times.Through)
            where slice is { IsSpan: false }
            select new KeyOccurrences(Commands.Key, Zones.Of(each.Range), slice.First);
        var succeeded = Record.Runs
            .Where(run => run.HasSucceeded && run.ScheduledTime is { } time && time != run.RequestedAt)
            .Select(run => Describe(run.ScheduledTime!.Value));
        return outstanding.Concat(succeeded).FirstOrDefault(each => DateOnly.FromDateTime(each.First.DateTime) == date);
    }

    /// <summary>Lists the unfinished and the owed occurrences, oldest first.</summary>
    public IEnumerable<UnfinishedOccurrence> ListUnfinished(TimeRange times, DateTimeOffset now)
    {
        var ranges = ListOutstanding(now);
        if (ranges.Count == 0)
            return [];

        var details = UnfinishedReader.ForDisplay(Record);
        return
            from each in ranges
            let range = each.Range.Slice(times.From, times.Through)
            where range is not null
            let zone = Zones.Of(range)
            let isSpan = range.IsSpan
            from time in isSpan ? [range.Last] : range.ListTimes()
            select new UnfinishedOccurrence
            {
                Key = Commands.Key,
                ScheduledTime = isSpan ? time : TimeZoneInfo.ConvertTime(time, zone),
                Outcome = range.Outcome,
                Attempts = range.Attempts,
                Error = details.FirstOrDefault(run => run.ScheduledTime == time)?.Error,
                IsOwed = each.IsOwed,
                IsKeyRemoved = IsRemoved,
                IsOutsideKeyTimes = !KeyTimes.Contains(time),
                SpanStart = isSpan ? range.First : null,
                Count = isSpan ? range.Count : 1,
            };
    }

    /// <summary>Returns all listed and owed ranges, oldest first.</summary>
    private List<(OccurrenceRange Range, bool IsOwed)> ListOutstanding(DateTimeOffset now)
    {
        var owed = Record.Backlog.Owed;
        if (!IsRemoved && Record.FindUnrecordedOwed(now, Commands.DisabledAt) is { } due)
            owed = owed.Add(due);

        owed = ListOpen(TimeRange.All).Aggregate(owed, (set, open) => set.Add(open));
        return
        [
            .. Record.Backlog.Listed.Ranges.Select(range => (Range: range, IsOwed: false))
                .Concat(owed.Ranges.Select(range => (Range: range, IsOwed: !IsRemoved)))
                .OrderBy(each => each.Range.First),
        ];
    }

    /// <summary>Lists the unfinished occurrences that are not part of a span.</summary>
    private IEnumerable<OccurrenceRange> ListNamed(TimeRange times) =>
        ListStored(times).Where(range => !range.IsSpan).Concat(ListOpen(times));

    private IReadOnlyList<OccurrenceRange> ListStored(TimeRange times) =>
        Record.Backlog.Unfinished.Between(times.From, times.Through).Ranges;

    private OccurrenceRange[] ListOpen(TimeRange times) =>
        UnfinishedReader.FindOpenOccurrence(Record) is { ScheduledTime: { } time } open && times.Contains(time)
            ? [new(time, Schedule: null, open.Outcome) { Attempts = open.Attempts }]
            : [];
}
