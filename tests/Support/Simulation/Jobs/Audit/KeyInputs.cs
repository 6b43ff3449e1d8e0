using AspireElection.Partitions;

namespace AspireElection.Tests.Jobs.Audit;

/// <summary>
/// The inputs of one key over time. A change takes effect between the moment at which a process first has it and the
/// end of the next <see cref="AuditTrail.SettlingTime"/> without a disruption, so their periods overlap.
/// </summary>
internal sealed class KeyInputs
{
    /// <summary>A result can be lost with its node, so only the next call proves that one was recorded.</summary>
    private const int CallsUntilRecorded = 2;

    private readonly AuditTrail _trail;
    private readonly List<Period> _jobObstacles;
    private readonly List<Period> _keyObstacles;
    private readonly List<Period<PartitionKey?>> _possibleTimes;
    private readonly DateTimeOffset _firstReturned;

    public KeyInputs(AuditTrail trail, string key)
    {
        _trail = trail;
        var returned = trail.Keys[key];
        _firstReturned = returned.First(period => period.Value is not null).From;
        var disabled = trail.Builds.Where(build => !build.Value.IsEnabled);
        _jobObstacles = [.. trail.Disruptions.Concat(disabled).OrderBy(period => period.From)];
        var heldBack = returned.ExtendUntilReplaced(time => time)
            .Where(period => period.Value is null || !AuditedSchedule.IsKnownZone(period.Value.TimeZone));
        _keyObstacles = [.. _jobObstacles.Concat(heldBack).OrderBy(period => period.From)];

        // Before its first deployment, a job is like a disabled one.
        var none = trail.Builds[0].Value with { Owes = false, IsEnabled = false };
        List<Period<JobBuild>> builds = [new(none, Period.Always, trail.Builds[0].From), .. trail.Builds];
        Builds = builds.ExtendUntilReplaced(time => trail.SettledAfter(time, trail.Disruptions));
        Times = returned.Project(value => value is null ? null : new PartitionKey(key, value.Begins, value.Ends));
        _possibleTimes = Times.ExtendUntilReplaced(SettledForJob);
        IsHeld = returned.Project(value => value?.IsPaused == true || !AuditedSchedule.IsKnownZone(value?.TimeZone))
            .ExtendUntilReplaced(SettledForJob);
        Schedules = CombineSchedules(returned);
    }

    public List<Period<JobBuild>> Builds { get; }

    /// <summary>The job's schedules, each in the zone that the key had.</summary>
    public List<Period<AuditedSchedule>> Schedules { get; }

    /// <summary>Whether the key is paused or has an unknown zone.</summary>
    public List<Period<bool>> IsHeld { get; }

    /// <summary>The key's times, or null, from the first call that returned them until the last.</summary>
    public List<Period<PartitionKey?>> Times { get; }

    /// <summary>Returns when the job has certainly applied a change, which it need not while it is disabled.</summary>
    public DateTimeOffset SettledForJob(DateTimeOffset time) => _trail.SettledAfter(time, _jobObstacles);

    /// <summary>Returns when the key has certainly applied a change, for which it must be able to run.</summary>
    public DateTimeOffset SettledForKey(DateTimeOffset time) => _trail.SettledAfter(time, _keyObstacles);

    /// <summary>A key without <c>Begins</c> begins when it is first returned.</summary>
    public bool Includes(PartitionKey? times, DateTimeOffset time) =>
        times is not null && time >= (times.Begins ?? _firstReturned) && !(time >= times.Ends);

    /// <summary>A key without <c>Begins</c> may have been added at any time since the last call without it.</summary>
    public bool MayInclude(PartitionKey? times, DateTimeOffset time) => times is { Begins: null }
        ? !(time >= times.Ends) && !HasRecordedCall(time, _firstReturned)
        : Includes(times, time);

    /// <summary>Whether any times that may be in effect between two moments include an occurrence.</summary>
    public bool MayInclude(DateTimeOffset occurrence, DateTimeOffset first, DateTimeOffset last) =>
        _possibleTimes.During(first, last).Any(times => MayInclude(times, occurrence));

    /// <summary>Whether the key has certainly been scheduled with these times after a moment.</summary>
    public bool WasApplied(Period<PartitionKey?> times, DateTimeOffset after) =>
        SettledForKey(Period.Later(after, times.From)) <= Period.Earlier(times.Until, _trail.Now);

    /// <summary>Returns the times that gained an occurrence after the source had denied it, or null.</summary>
    public Period<PartitionKey?>? FindLateGain(DateTimeOffset occurrence)
    {
        var first = _possibleTimes.Find(times => times.Until > occurrence && MayInclude(times.Value, occurrence));
        return first is not null && HasRecordedCall(occurrence, first.From)
            ? Times.Find(times => times.From == first.From)
            : null;
    }

    /// <summary>Whether the job has certainly recorded a call of the key source between two moments.</summary>
    public bool HasRecordedCall(DateTimeOffset after, DateTimeOffset before)
    {
        var index = _trail.Calls.BinarySearch(after);
        var last = (index < 0 ? ~index : index + 1) + CallsUntilRecorded - 1;
        return last < _trail.Calls.Count && _trail.Calls[last] < before;
    }

    private List<Period<AuditedSchedule>> CombineSchedules(List<Period<PartitionKey?>> returned)
    {
        var schedules = _trail.Builds.Project(build => build.Schedule).ExtendUntilReplaced(SettledForKey);
        var zones = returned.Where(period => period.Value is { } key && AuditedSchedule.IsKnownZone(key.TimeZone))
            .Project(key => key!.TimeZone).ExtendUntilReplaced(SettledForKey);
        if (zones.Count == 0)
            return schedules;

        zones[0] = zones[0] with { From = Period.Always };
        return
        [
            .. from schedule in schedules
               from zone in zones
               let start = Period.Later(schedule.From, zone.From)
               let end = Period.Earlier(schedule.Until, zone.Until)
               where start < end
               select new Period<AuditedSchedule>(
                   schedule.Value with { Zone = zone.Value ?? schedule.Value.Zone }, start, end),
        ];
    }
}
