namespace AspireElection.Tests.Jobs.Audit;

/// <summary>What may need one run: a local date of a daily schedule, or an occurrence of a denser one.</summary>
/// <param name="IsDate">Whether it is a date.</param>
/// <param name="Times">The occurrences that the run may have, which are several around an edit.</param>
/// <param name="First">The earliest of those.</param>
/// <param name="Last">The latest moment at which it can have become due.</param>
/// <param name="IsCertain">Whether it is due under every schedule that may apply.</param>
internal sealed record Slot(
    bool IsDate, IReadOnlyList<DateTimeOffset> Times, DateTimeOffset First, DateTimeOffset Last, bool IsCertain)
{
    public override string ToString() => string.Join(" or ", Times.Select(time => AuditTrail.Format(time)));
}

/// <summary>Computes the slots of one key from its schedules, whatever its times and the job's options.</summary>
internal sealed class KeyCalendar
{
    /// <summary>Two times of one local date are closer than this, in any two zones.</summary>
    private static readonly TimeSpan DateLength = TimeSpan.FromDays(2);

    private readonly KeyInputs _inputs;
    private readonly Dictionary<(DateTimeOffset Time, TimeSpan Offset), Slot> _byOccurrence = [];

    public KeyCalendar(KeyInputs inputs, DateTimeOffset start, DateTimeOffset now)
    {
        _inputs = inputs;
        List<Occurrence> all =
        [
            .. from schedule in inputs.Schedules
               let isDaily = schedule.Value.IsAtMostDaily
               let margin = isDaily ? DateLength : TimeSpan.FromSeconds(1)
               from time in schedule.Value.ListOccurrences(start - margin, now + margin)
               select new Occurrence(schedule, time, isDaily),
        ];
        foreach (var same in all.GroupBy(due => (due.IsDaily, due.IsDaily ? due.Time.Date : due.Time.UtcDateTime)))
            Add([.. same]);

        Slots.Sort((one, other) => one.First.CompareTo(other.First));
    }

    public List<Slot> Slots { get; } = [];

    /// <summary>Returns the slot that has an occurrence with exactly this offset, or null.</summary>
    public Slot? Find(DateTimeOffset occurrence) => _byOccurrence.GetValueOrDefault((occurrence, occurrence.Offset));

    /// <summary>
    /// Whether an occurrence from before its schedule's deployment may be due. An edit moves a date whose old time was
    /// not yet handled. A denser schedule, or any after downtime, may begin with its latest occurrence.
    /// </summary>
    private bool IsMovedIntoPast(Occurrence due, List<Occurrence> same)
    {
        var edit = due.Schedule.From;
        if (due.Time >= edit)
            return false;

        var isLatest = !due.Schedule.Value.ListOccurrences(due.Time.AddSeconds(1), edit).Any();
        if (!due.IsDaily)
            return isLatest;

        return (isLatest && _inputs.SettledForKey(due.Time) > edit) || same.Exists(old =>
            old.Schedule != due.Schedule && old.Schedule.Contains(edit) && _inputs.SettledForKey(old.Time) > edit);
    }

    private void Add(List<Occurrence> same)
    {
        var possible = same.FindAll(due =>
            due.Time < due.Schedule.Until && (due.Schedule.From <= KnownAt(due.Time) || IsMovedIntoPast(due, same)));
        if (possible.Count == 0)
            return;

        var first = possible.Min(due => due.Time);
        var last = possible.Max(due => IsMovedIntoPast(due, same) ? due.Schedule.From : due.Time);
        var knownAt = Period.Later(last, possible.Max(due => KnownAt(due.Time)));
        var isCertain = _inputs.Schedules.Where(schedule => schedule.Overlaps(first, knownAt))
            .All(schedule => same.Exists(due => due.Schedule == schedule));
        List<DateTimeOffset> times = [.. possible.Select(due => due.Time).DistinctBy(time => (time, time.Offset))];
        Slots.Add(new(same[0].IsDaily, times, first, last, isCertain));
        // If daylight saving time moves a denser occurrence to a later daily schedule's time, it stays the denser one.
        foreach (var time in times)
            _byOccurrence.TryAdd((time, time.Offset), Slots[^1]);
    }

    /// <summary>
    /// Returns when the job has certainly known that the key has a time. If the key gains it afterward, it is open
    /// whether the schedule of that time or a later one applies.
    /// </summary>
    private DateTimeOffset KnownAt(DateTimeOffset time)
    {
        var including = _inputs.Times.FindAll(times => _inputs.MayInclude(times.Value, time));
        var gain = including.Find(times => _inputs.WasApplied(times, time)) ?? including.LastOrDefault();
        return gain is null ? time : Period.Later(time, _inputs.SettledForKey(gain.From));
    }

    private sealed record Occurrence(Period<AuditedSchedule> Schedule, DateTimeOffset Time, bool IsDaily);
}
