using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

/// <summary>The new time of a date whose run was unfinished when its daily schedule was edited.</summary>
/// <param name="Occurrence">The time of that run.</param>
/// <param name="At">The edited schedule's time on the same date.</param>
internal sealed record Continuation(DateTimeOffset Occurrence, DateTimeOffset At)
{
    /// <summary>Whether that time has come. The run's start window then counts from it.</summary>
    public bool HasBegun { get; init; }

    [JsonIgnore]
    public DateTimeOffset? PendingAt => HasBegun ? null : At;

    [JsonIgnore]
    public bool IsPlausible =>
        JobState.NullIfImplausible(Occurrence) is not null && JobState.NullIfImplausible(At) is not null;
}
