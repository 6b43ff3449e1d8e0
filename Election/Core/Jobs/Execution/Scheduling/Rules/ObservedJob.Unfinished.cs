namespace AspireElection.Jobs;

// The occurrences that have not succeeded, for an operator.
internal sealed partial record ObservedJob
{
    /// <summary>Whether the key source has removed the partition's key, so that only dismissals apply.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>Returns an unfinished occurrence, or the span that is shown with its time, or null.</summary>
    public OccurrenceRange? FindUnfinished(DateTimeOffset time) =>
        Record.Backlog.Listed.Ranges.FirstOrDefault(range => range.IsSpan && range.Last == time) ??
        ListRetryable(time, time).FirstOrDefault();

    /// <summary>Whether any occurrence from one time through another is unfinished, and can be retried.</summary>
    public bool ListsAny(DateTimeOffset from, DateTimeOffset through) => ListRetryable(from, through).Any();

    public long CountUnfinished(DateTimeOffset from, DateTimeOffset through) =>
        ListStored(from, through).Concat(ListOpen(from, through)).Sum(range => range.Count);

    public IEnumerable<OccurrenceRange> ListRetryable(DateTimeOffset from, DateTimeOffset through) =>
        ListStored(from, through).Where(range => !range.IsSpan).Concat(ListOpen(from, through));

    /// <summary>A current run that is still being attempted stays.</summary>
    public IEnumerable<OccurrenceRange> ListDismissible(DateTimeOffset from, DateTimeOffset through) =>
        ListStored(from, through).Concat(IsRemoved ? ListOpen(from, through) : []);

    /// <summary>Lists the unfinished and the owed occurrences from one time through another, oldest first.</summary>
    public IEnumerable<UnfinishedOccurrence> ListUnfinished(
        DateTimeOffset start, DateTimeOffset through, DateTimeOffset now)
    {
        var owed = Record.Backlog.Owed;
        if (!IsRemoved && Record.FindUnrecordedOwed(now) is { } due)
            owed = owed.Add(due);

        if (UnfinishedReader.FindOpenOccurrence(Record) is { } open)
            owed = owed.Add(new(open.ScheduledTime!.Value, Schedule: null, open.Outcome) { Attempts = open.Attempts });

        var ranges = Record.Backlog.Listed.Between(start, through).Ranges.Select(range => (Range: range, IsOwed: false))
            .Concat(owed.Between(start, through).Ranges.Select(range => (Range: range, IsOwed: !IsRemoved)))
            .OrderBy(each => each.Range.First)
            .ToList();
        if (ranges.Count == 0)
            return [];

        var zone = JobSchedule.ParseCron(Record.State?.Schedule)?.Zone ?? TimeZoneInfo.Utc;
        var details = UnfinishedReader.ForDisplay(Record);
        return
            from each in ranges
            let isSpan = each.Range.IsSpan
            from time in isSpan ? [each.Range.Last] : each.Range.ListTimes()
            select new UnfinishedOccurrence
            {
                Key = Commands.Key,
                ScheduledTime = TimeZoneInfo.ConvertTime(time, zone),
                Outcome = each.Range.Outcome,
                Attempts = each.Range.Attempts,
                Error = details.FirstOrDefault(run => run.ScheduledTime == time)?.Error,
                IsOwed = each.IsOwed,
                IsKeyRemoved = IsRemoved,
                SpanStart = isSpan ? each.Range.First : null,
                Count = isSpan ? each.Range.Count : 1,
            };
    }

    private IReadOnlyList<OccurrenceRange> ListStored(DateTimeOffset from, DateTimeOffset through) =>
        Record.Backlog.Unfinished.Between(from, through).Ranges;

    private OccurrenceRange[] ListOpen(DateTimeOffset from, DateTimeOffset through)
    {
        var open = UnfinishedReader.FindOpenOccurrence(Record);
        var isInRange = open?.ScheduledTime >= from && open.ScheduledTime <= through;
        return isInRange ? [new(open!.ScheduledTime!.Value, Schedule: null, open.Outcome)] : [];
    }
}
