using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

/// <summary>The stored form of a job's current run.</summary>
/// <param name="Id">One of <see cref="RunIds"/>.</param>
/// <param name="Time">See <see cref="JobContext.ScheduledTime"/>.</param>
internal sealed record SavedRun(string Id, DateTimeOffset Time)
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
}

/// <summary>A run of an earlier occurrence that has started, and has no result yet.</summary>
/// <param name="Id">The ID of the retry's command, or 0 for an owed run.</param>
/// <param name="Attempt">The entry for the history if the node fails during the attempt.</param>
internal sealed record RunningRetry(long Id, PastRun Attempt)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsBackfill { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOwed { get; init; }

    [JsonIgnore]
    public string RunId => IsOwed ? RunIds.OfDueTime(Attempt.ScheduledTime!.Value) : RunIds.OfRetry(Id, IsBackfill);

    /// <summary>Returns null if the stored value is damaged.</summary>
    public RunningRetry? Sanitize()
    {
        if (Id >= JobCommands.MaxOrder)
            return null;

        var attempt = PastRun.Sanitize([Attempt]).FirstOrDefault();
        return attempt is { ScheduledTime: not null } ? this with { Attempt = attempt } : null;
    }
}

/// <summary>How far the retry of a range of occurrences has come.</summary>
/// <param name="Id">The ID of the retry's command.</param>
/// <param name="Through">The last occurrence that has had its attempt, or null.</param>
internal sealed record RangeProgress(long Id, DateTimeOffset? Through);
