using AspireElection.Partitions;

namespace AspireElection.Jobs;

/// <summary>A job or partition that a command may run. A partition has the occurrences of its key's zone.</summary>
/// <param name="Source">The key as its source returns it, or null for the leader.</param>
/// <param name="Observed">What the store has about it.</param>
/// <param name="Schedule">Its cron schedule without the key's times, or null if this node knows none.</param>
internal sealed record RunTarget(PartitionKey? Source, ObservedJob Observed, JobSchedule? Schedule)
{
    public string? Key => Source?.Key;

    /// <summary>Whether the key of a cron job has a time zone that neither this node nor its record knows.</summary>
    public bool HasUnknownZone { get; private init; }

    /// <summary>Why a command for all partitions omits the key at any time, or null.</summary>
    public Omission? Obstacle => this switch
    {
        { Source.IsPaused: true } => Omission.IsPaused,
        { HasUnknownZone: true } => Omission.HasUnknownZone,
        _ => null,
    };

    /// <summary>Returns the job itself, or each of its keys.</summary>
    /// <param name="keys">The keys, or null if the job is not partitioned.</param>
    /// <param name="observed">What the store has about the job or its planned partitions.</param>
    /// <param name="commandsFor">Returns the commands for a key that is not planned yet.</param>
    /// <param name="own">The schedule in this node's build, or null.</param>
    public static List<RunTarget> ListAll(
        IEnumerable<PartitionKey>? keys,
        List<ObservedJob> observed,
        Func<string?, Commands> commandsFor,
        JobSchedule? own)
    {
        // The recorded schedules are those in effect, whatever this node's build or configuration has.
        var recorded = observed.Select(ScheduleTextOf).OfType<string>().Distinct()
            .ToDictionary(text => text, JobSchedule.ParseCron);
        var ownCron = own is { IsCron: true } ? own : null;
        if (keys is null)
            return [new(Source: null, observed[0], recorded.Count == 0 ? ownCron : recorded.Values.Single())];

        var inJobZone = observed.Where(each => each.Commands.Listing?.TimeZone is null).Select(ScheduleTextOf)
            .FirstOrDefault(text => text is not null);
        var ofJob = inJobZone is null ? ownCron : recorded[inJobZone];
        var byKey = observed.ToDictionary(each => each.Commands.Key!);
        var isCron = recorded.Count == 0 ? ownCron is not null : recorded.Keys.Any(JobSchedule.IsCronText);
        return [.. keys.Select(Describe)];

        RunTarget Describe(PartitionKey key)
        {
            var job = byKey.GetValueOrDefault(key.Key) ?? ObservedJob.Of(state: null, commandsFor(key.Key));
            var text = ScheduleTextOf(job);
            var expression = key.TimeZone is null ? ofJob : ofJob ?? recorded.Values.FirstOrDefault();
            return new(key, job, text is null ? expression?.InZone(key.TimeZone) : recorded[text])
            {
                HasUnknownZone = isCron && key.TimeZone is { } zone && !IsKnown(zone, text),
            };
        }
    }

    /// <summary>Returns the occurrence that an extra run would repeat, or null without a cron schedule.</summary>
    public DateTimeOffset? FindLastDue(DateTimeOffset now) =>
        Observed.FindLastDueBeforeEdit(now) ?? Schedule?.LatestOccurrence(now);

    /// <summary>Returns the occurrence at a time, unless the schedule has none then.</summary>
    public KeyOccurrences[] ListOccurrencesAt(DateTimeOffset time) =>
        Schedule?.HasOccurrenceAt(time) == true ? [new(Key, Schedule.Zone!, time)] : [];

    /// <summary>Lists the past occurrences of a local date.</summary>
    public IEnumerable<KeyOccurrences> ListOccurrencesOn(DateOnly date, DateTimeOffset now)
    {
        if (Schedule is not { } schedule)
            yield break;

        // A date has one run, also if the key was in another zone then.
        if (schedule.IsAtMostDaily(now) && Observed.FindOccurrenceOn(date, now) is { } recorded)
        {
            yield return recorded;
            yield break;
        }

        var times = TimeRange.OfDates(date, date, schedule.Zone!).Intersect(new(TimeRange.All.From, now));
        var time = schedule.NextAfter(times.From.AddTicks(-1));
        for (; time <= times.Through; time = schedule.NextAfter(time.Value))
            yield return new(Key, schedule.Zone!, time.Value);
    }

    /// <summary>The owner knows the zone of a recorded schedule, even if this node lacks it.</summary>
    private static bool IsKnown(string zone, string? recordedSchedule) =>
        recordedSchedule?.EndsWith($" {zone}", StringComparison.Ordinal) == true ||
        TimeZoneInfo.TryFindSystemTimeZoneById(zone, out _);

    private static string? ScheduleTextOf(ObservedJob job) => job.Record.State?.Schedule;
}
