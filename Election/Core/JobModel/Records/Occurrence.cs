using System.Text.Json.Serialization;
using static System.FormattableString;

namespace AspireElection.Jobs;

/// <summary>One run of a job together with its retries and repeats, until one of them succeeds.</summary>
/// <param name="Id">
/// What a <see cref="CancelCommand"/> refers to. Partitions that run for the same time or request have the same ID.
/// </param>
/// <param name="Time">See <see cref="JobContext.ScheduledTime"/>.</param>
internal sealed record Occurrence(string Id, DateTimeOffset Time)
{
    public int Attempts { get; init => field = Math.Clamp(value, 0, int.MaxValue - 1); }

    /// <summary>Whether the time comes from the schedule, so that a later request keeps it.</summary>
    public bool IsScheduled { get; init; }

    /// <summary>Whether it has started on request, which exempts its retries from the start window.</summary>
    public bool IsRequested { get; init; }

    /// <summary>The version of a run-once job.</summary>
    public string? Version { get; init; }

    /// <summary><see cref="PastRun.Canceled"/> or <see cref="PastRun.Missed"/> if only a request starts it.</summary>
    public string? DroppedAs { get; init; }

    [JsonIgnore]
    public bool IsPlausible => Id is not null && JobState.NullIfImplausible(Time) is not null;

    public static Occurrence DueAt(DateTimeOffset time) =>
        new(Invariant($"due-{time.UtcTicks}"), time) { IsScheduled = true };

    public static string IdOfRequest(long request, bool isForKey = false) =>
        Invariant($"{(isForKey ? "key" : "request")}-{request}");
}
