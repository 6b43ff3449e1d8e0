using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

/// <summary>Consecutive occurrences of a cron schedule that have not succeeded, and have the same outcome.</summary>
/// <param name="First">The first occurrence.</param>
/// <param name="Schedule">
/// The expression with its zone. Null for a span, which has only its ends and a count,
/// and for a single occurrence of a schedule that is no longer known.
/// </param>
/// <param name="Outcome">As in <see cref="PastRun.Outcome"/>.</param>
internal sealed record OccurrenceRange(DateTimeOffset First, string? Schedule, string Outcome)
{
    private const long MaxCount = 1L << 40;

    private static readonly TimeSpan Tick = TimeSpan.FromTicks(1);

    /// <summary>The last occurrence, unless it is the only one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Through { get; init; }

    /// <summary>The number of occurrences after the first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long More { get; init => field = Math.Clamp(value, 0, MaxCount); }

    /// <summary>The number of attempts that each occurrence has had.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Attempts { get; init => field = Math.Clamp(value, 0, int.MaxValue - 1); }

    /// <summary>When an owed occurrence gets its next attempt after a failure, or null if it need not wait.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? RepeatAt { get; init => field = JobState.NullIfImplausible(value); }

    [JsonIgnore]
    public DateTimeOffset Last => Through ?? First;

    [JsonIgnore]
    public long Count => More + 1;

    /// <summary>Whether its occurrences cannot be named, which is also so if this node lacks the time zone.</summary>
    [JsonIgnore]
    public bool IsSpan => Through is not null && Cron is null;

    [JsonIgnore]
    public bool IsPlausible =>
        JobState.NullIfImplausible(First) is not null && JobState.NullIfImplausible(Last) >= First &&
        Outcome is PastRun.Failed or PastRun.Interrupted or PastRun.Missed or PastRun.Canceled;

    /// <summary>Whether an owed range has failed, and waits for the retry policy.</summary>
    [JsonIgnore]
    public bool AwaitsRepeat => Attempts > 0 && RepeatAt is not null;

    /// <summary>Whether its schedule is known to be due at most once a day.</summary>
    [JsonIgnore]
    public bool IsDaily => Cron?.IsAtMostDaily(First) == true;

    private JobSchedule? Cron => JobSchedule.ParseCron(Schedule);

    /// <summary>Returns the occurrences in a half-open interval as missed, or null if there is none.</summary>
    public static OccurrenceRange? Between(JobSchedule schedule, DateTimeOffset start, DateTimeOffset end)
    {
        if (!schedule.IsCron || schedule.NextAfter(start - Tick) is not { } first || first >= end)
            return null;

        var last = schedule.LatestDue(first, end - Tick);
        var single = new OccurrenceRange(first, schedule.ToString(), PastRun.Missed);
        return single.From(first, last, more: schedule.CountAfter(first, last));
    }

    /// <summary>Returns one of its occurrences with the offset of the zone in which it was due.</summary>
    public DateTimeOffset ToLocal(DateTimeOffset time)
    {
        if (Cron?.NextAfter(time - Tick) is { } local && local == time)
            return local;

        return time == Last ? Last : time.ToOffset(First.Offset);
    }

    /// <summary>Returns the part from one time through another, or null. A span cannot be divided.</summary>
    public OccurrenceRange? Slice(DateTimeOffset from, DateTimeOffset through)
    {
        if (from <= First && Last <= through)
            return this;

        if (from > Last || through < First || Cron is not { } cron)
            return null;

        var first = from <= First ? First : cron.NextAfter(from - Tick) ?? Last;
        if (first > through || first > Last)
            return null;

        var last = through >= Last ? Last : cron.LatestDue(first, through);
        // Counting takes time in proportion to the duration, and most slices lack only one end of a long range.
        var isLarger = last - first > (Last - First) / 2;
        var more = isLarger
            ? More - cron.CountAfter(First, first) - cron.CountAfter(last, Last)
            : cron.CountAfter(first, last);
        return From(first, last, more);
    }

    /// <summary>Returns what remains before one time and after another.</summary>
    public IEnumerable<OccurrenceRange> Without(DateTimeOffset from, DateTimeOffset through)
    {
        if (Slice(from, through) is not { } removed)
            return [this];

        OccurrenceRange?[] parts = [Slice(First, removed.First - Tick), Slice(removed.Last + Tick, Last)];
        return parts.OfType<OccurrenceRange>();
    }

    /// <summary>Lists the occurrences, oldest first. A span has none.</summary>
    public IEnumerable<DateTimeOffset> ListTimes()
    {
        var cron = Through is null ? null : Cron;
        if (Through is not null && cron is null)
            yield break;

        for (var time = First; time < Last; time = cron!.NextAfter(time) ?? Last)
            yield return time;

        yield return Last;
    }

    /// <summary>Lists the occurrences, newest first. A span has none.</summary>
    public IEnumerable<DateTimeOffset> ListLatest()
    {
        var cron = Through is null ? null : Cron;
        if (Through is not null && cron is null)
            yield break;

        for (var time = Last; time > First; time = cron!.LatestDue(First, time - Tick))
            yield return time;

        yield return First;
    }

    public bool IsFollowedBy(OccurrenceRange next) => Schedule == next.Schedule && Cron?.NextAfter(Last) == next.First;

    /// <summary>Joins a later range. Unless that follows directly, the caller must remove the schedule.</summary>
    public OccurrenceRange Join(OccurrenceRange later) => this with
    {
        Through = later.Last > Last ? later.Last : Last,
        More = More + later.Count,
        Outcome = later.Attempts > Attempts ? later.Outcome : Outcome,
        Attempts = Math.Max(Attempts, later.Attempts),
        RepeatAt = later.RepeatAt > RepeatAt ? later.RepeatAt : RepeatAt,
    };

    private OccurrenceRange From(DateTimeOffset first, DateTimeOffset last, long more) => last == first
        ? this with { First = first, Through = null, More = 0 }
        : this with { First = first, Through = last, More = Math.Max(more, 1) };
}
