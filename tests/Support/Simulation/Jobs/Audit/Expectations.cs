using AspireElection.Partitions;

namespace AspireElection.Tests.Jobs.Audit;

/// <summary>Decides what the manual promises for a slot of one key. What it leaves open is optional.</summary>
internal sealed class Expectations(AuditTrail trail, KeyInputs inputs)
{
    /// <summary>Whether the slot must have succeeded, be owed, be listed or have been given up.</summary>
    public bool MustBeAccounted(Slot slot)
    {
        if (!slot.IsCertain || !BuildsOf(slot).All(build => build.IsEnabled))
            return false;

        if (BuildsOf(slot).All(build => build.Owes))
            return inputs.Times.Exists(times => IsBinding(times, slot));

        // Without the option, a frequent job lists nothing in a pause, and no job accounts for late times or edits.
        var schedules = inputs.Schedules.During(slot.First, slot.Last).ToList();
        return schedules is [{ IsAtMostHourly: true }] && slot.Times.Count == 1 && WasNeverDenied(slot) &&
            inputs.WasApplied(inputs.Times[^1], slot.Last) && !MayWaitForResume(slot);
    }

    /// <summary>Whether the slot must succeed without an operator, if its failures end.</summary>
    public bool MustRunByItself(Slot slot) =>
        trail.HasUnlimitedRetries && MustBeAccounted(slot) && WasNeverDenied(slot) &&
        inputs.Builds.During(slot.First, Period.Never).All(build => build.Owes) &&
        (slot.IsDate || !inputs.Schedules.During(slot.First, Period.Never).Any(schedule => schedule.IsAtMostDaily)) &&
        !MayPrecedeItsKey(slot);

    /// <summary>Returns the times that gained the slot after the source had denied it, or null.</summary>
    public Period<PartitionKey?>? FindLateGain(Slot slot)
    {
        var gains = slot.Times.Where(time => inputs.MayInclude(time, time, Period.Never)).Select(inputs.FindLateGain)
            .ToList();
        return gains.Contains(null) ? null : gains.MinBy(gain => gain!.From);
    }

    public bool WasDisabled(Slot slot) => BuildsOf(slot).All(build => !build.IsEnabled);

    /// <summary>Whether the slot precedes both the key's first call and the job's first build that owes.</summary>
    public bool PrecedesOwing(Slot slot) =>
        inputs.Times.Count > 1 && inputs.HasRecordedCall(slot.Last, inputs.Times[1].From) &&
        !inputs.Builds.During(Period.Always, slot.Last).Any(build => build.Owes);

    private IEnumerable<JobBuild> BuildsOf(Slot slot) => inputs.Builds.During(slot.First, slot.Last);

    private bool Includes(Period<PartitionKey?> times, Slot slot) =>
        slot.Times.All(time => inputs.Includes(times.Value, time));

    /// <summary>Whether these times have made the slot due, so that no later change may drop it.</summary>
    private bool IsBinding(Period<PartitionKey?> times, Slot slot)
    {
        if (!Includes(times, slot))
            return false;

        var isGain = times.From > slot.First;
        if (isGain && !inputs.Builds.During(times.From, inputs.SettledForKey(times.From)).All(build => build.Owes))
            return false;

        return inputs.WasApplied(times, slot.Last) || LastedUntilFinalRemoval(times, slot);
    }

    private bool LastedUntilFinalRemoval(Period<PartitionKey?> times, Slot slot) =>
        inputs.Times is [.., var last, { Value: null } removal] && times == last &&
        inputs.HasRecordedCall(Period.Later(slot.Last, times.From), removal.From) &&
        inputs.SettledForJob(removal.From) <= trail.Now;

    /// <summary>Whether every call since the slot has returned times that include it.</summary>
    private bool WasNeverDenied(Slot slot) =>
        inputs.Times.Where(times => times.Until >= slot.First).All(times => Includes(times, slot));

    /// <summary>Without the option, what was due but had not started when a pause began waits unlisted.</summary>
    private bool MayWaitForResume(Slot slot) => inputs.IsHeld.Where(held => held.Value).Concat(trail.Pauses)
        .Where(pause => pause.From >= slot.First && pause.From <= inputs.SettledForKey(slot.Last))
        .Any(pause => inputs.SettledForKey(pause.Until) > trail.Now);

    /// <summary>A key without <c>Begins</c> does not catch up the time before it was returned.</summary>
    private bool MayPrecedeItsKey(Slot slot) => inputs.Times.Zip(inputs.Times.Skip(1)).Any(change =>
        change is { First.Value: null, Second.Value.Begins: null } &&
        slot.First < inputs.SettledForJob(change.Second.From));
}
