using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

/// <summary>Where a cron schedule has taken over from another. Its earlier times were never due.</summary>
/// <param name="LastDue">The last occurrence that was due before the edit.</param>
/// <param name="WasDaily">Whether the schedule of that occurrence ran at most once a day.</param>
/// <param name="First">The first occurrence of the edited schedule that is due.</param>
internal sealed record ScheduleEdit(DateTimeOffset LastDue, bool WasDaily, DateTimeOffset First)
{
    [JsonIgnore]
    public bool IsPlausible =>
        JobState.NullIfImplausible(LastDue) is not null && JobState.NullIfImplausible(First) is not null;

    /// <summary>Whether <see cref="LastDue"/> is the latest occurrence at a time.</summary>
    public bool IsInEffectAt(DateTimeOffset time) => LastDue <= time && time < First;
}
