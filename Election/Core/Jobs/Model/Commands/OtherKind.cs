namespace AspireElection.Jobs;

/// <summary>
/// How far a cron job has come as the other kind: on the leader if it is partitioned now, and in its partitions if it
/// runs on the leader now. The kinds have separate records, and must not both serve an occurrence.
/// </summary>
/// <param name="ServedBefore">Earlier occurrences do not run by themselves.</param>
/// <param name="HasSameSchedule">Whether the occurrences from that time on were due for the other kind too.</param>
internal sealed record OtherKind(DateTimeOffset ServedBefore, bool HasSameSchedule)
{
    /// <summary>The first occurrence that only some partitions have served, or null.</summary>
    public DateTimeOffset? PartlyServedFrom { get; init; }

    /// <summary>Returns null if the job has no cron schedule, or the other kind has recorded nothing.</summary>
    /// <param name="job">The job in this build.</param>
    /// <param name="states">The state of the leader's job, or those of the partitions.</param>
    public static OtherKind? Of(WorkDefinition job, IEnumerable<JobState?> states)
    {
        if (job.Schedule is not { IsCron: true } schedule)
            return null;

        var recorded = states.OfType<JobState>().Where(state => state.Schedule != JobState.ServiceSchedule).ToList();
        var hasSameSchedule = recorded.TrueForAll(state => HasSameTimes(state, schedule));
        var positions = recorded
            .Select(state => hasSameSchedule
                ? Translate(FindFirstOpen(state, job.Policy), schedule)
                : state.LastRun?.AddTicks(1))
            .ToList();
        if (positions.Max() is not { } latest)
            return null;

        var earliest = positions.Min();
        var isPartlyServed = hasSameSchedule && earliest < latest;
        return new(latest, hasSameSchedule) { PartlyServedFrom = isPartlyServed ? earliest : null };
    }

    /// <summary>Returns the same progress for a partition whose key may have another zone.</summary>
    public OtherKind On(JobSchedule schedule) => !HasSameSchedule ? this : this with
    {
        ServedBefore = Translate(ServedBefore, schedule) ?? ServedBefore,
        PartlyServedFrom = Translate(PartlyServedFrom, schedule),
    };

    private static bool HasSameTimes(JobState state, JobSchedule schedule) =>
        state.Schedule == schedule.ToString() ||
        (JobSchedule.ParseCron(state.Schedule)?.Expression == schedule.Expression &&
            schedule.IsAtMostDaily(DateTimeOffset.UnixEpoch));

    /// <summary>An occurrence of a daily schedule in another zone corresponds to the one with the same date.</summary>
    private static DateTimeOffset? Translate(DateTimeOffset? occurrence, JobSchedule schedule) =>
        occurrence is { } time && !schedule.Unbounded.HasOccurrenceAt(time) && schedule.IsAtMostDaily(time)
            ? schedule.FirstOnOrAfter(time.Date)
            : occurrence;

    private static DateTimeOffset? FindFirstOpen(JobState state, JobRetry policy)
    {
        var isRepeated = state.Plan?.RepeatAt is not null ||
            (state.Status == LeaderJobStatus.Running && policy.Allows(retries: 1));
        return isRepeated && state.Plan?.Current is { IsScheduled: true } run ? run.Time : state.Plan?.Scheduled;
    }
}
