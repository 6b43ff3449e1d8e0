using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>The commands and configuration that a leader has applied to a job. No other key has them.</summary>
internal sealed record JobControlRecord
{
    public const string KeySuffix = "/control";

    public static JobControlRecord None { get; } = new();

    public bool IsPaused { get; init; }

    /// <summary>The last pause or resume command, or null if there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PauseCommand? Pause { get; init; }

    /// <summary>Whether the key source has paused the partition. Unlike a command, that affects no other key.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsKeyPaused { get; init; }

    public bool IsDisabled { get; init; }

    /// <summary>When the last suspension began, or null if that is unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? SuspendedAt { get; init; }

    /// <inheritdoc cref="Suspension.WasDisabled"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasDisabled { get; init; }

    /// <summary>When the job was last disabled, or null if that is unknown. A pause may have begun earlier.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? DisabledAt { get; init; }

    /// <summary>When the job was last enabled, or null. A pause may have ended later.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? EnabledAt { get; init; }

    /// <summary>When the job was last resumed or enabled.</summary>
    public DateTimeOffset? ResumedAt { get; init; }

    /// <summary>The last run request that was served, or 0.</summary>
    public long RunRequest { get; init; }

    [JsonIgnore]
    public bool HasAnyPause => IsPaused || IsKeyPaused;

    [JsonIgnore]
    public bool IsSuspended => HasAnyPause || IsDisabled;

    /// <param name="entries">The ledger's entries below <see cref="JobState.KeyPrefix"/>.</param>
    /// <param name="job">The job's name.</param>
    public static JobControlRecord From(IReadOnlyDictionary<string, string> entries, string job)
    {
        if (!entries.TryGetValue(JobState.KeyPrefix + job + KeySuffix, out var json) ||
            UntrustedJson.Parse(json, JobControlJson.Default.JobControlRecord) is not { } record)
            return None;

        return record.Upgrade();
    }

    /// <summary>Returns the suspension that continues or that ended last, or null if there was none.</summary>
    public Suspension? GetLastSuspension(DateTimeOffset now)
    {
        // Both times are limited, because they may come from a clock that was ahead.
        var from = Earlier(SuspendedAt ?? DateTimeOffset.MinValue, now);
        if (IsSuspended)
            return new(from, Until: null, WasDisabled);

        return ResumedAt is { } resumedAt ? new(from, Earlier(resumedAt, now), WasDisabled) : null;
    }

    /// <summary>Applies a pause, a resume and the configuration. An older command has no effect.</summary>
    public JobControlRecord Apply(Commands commands, DateTimeOffset now)
    {
        var latest = PauseCommand.Later(Pause, commands.Pause);
        var pause = latest is { Previous: not null } ? latest with { Previous = null } : latest;
        var next = this with { IsPaused = pause?.IsPaused == true, Pause = pause, IsDisabled = commands.IsDisabled };
        next = next with { IsKeyPaused = commands.Listing?.IsPaused == true };
        if (next.IsSuspended && !IsSuspended)
            next = next with { SuspendedAt = next.IsPaused ? Earlier(pause!.At, now) : now, WasDisabled = false };

        if (next.IsDisabled && !IsDisabled)
            next = next with { DisabledAt = now, EnabledAt = null };

        // A job may have been resumed while there was no leader. Runs that were due after that are still caught up.
        if (IsDisabled && !commands.IsDisabled)
            next = next with { ResumedAt = now, EnabledAt = now };
        else if (pause is not null && IsNewResume(pause))
            next = next.EndSuspension(Earlier(pause.At, now), wasSeen: IsSuspended, began: null);

        // Partitions have no owner while they are disabled on all nodes.
        if (commands.Disabling is { IsPaused: false } enabling && next.AcceptsEnablingAt(enabling.At, now))
        {
            next = next.EndSuspension(enabling.At, wasSeen: IsSuspended, began: enabling.Previous?.At);
            next = next with { WasDisabled = true, DisabledAt = enabling.Previous?.At, EnabledAt = enabling.At };
        }

        if (IsKeyPaused && !next.IsKeyPaused)
            next = next with { ResumedAt = now };

        return next with { WasDisabled = next.WasDisabled || IsDisabled || next.IsDisabled };
    }

    public string ToJson() => JsonSerializer.Serialize(this, JobControlJson.Default.JobControlRecord);

    private static DateTimeOffset Earlier(DateTimeOffset first, DateTimeOffset second) =>
        first < second ? first : second;

    /// <summary>A stored pause may lack its command and its time.</summary>
    private JobControlRecord Upgrade()
    {
        if (!IsPaused)
            return this;

        var pause = Pause ?? new(IsPaused: true, DateTimeOffset.MinValue);
        return this with { Pause = pause, SuspendedAt = SuspendedAt ?? pause.At };
    }

    private bool IsNewResume(PauseCommand command) =>
        !command.IsPaused && command != Pause && IsAfterLastResume(command.At);

    private bool AcceptsEnablingAt(DateTimeOffset time, DateTimeOffset now)
    {
        var isFromWrongClock = time - now > Moment.MaxClockSkew;
        return IsAfterLastResume(time) && !isFromWrongClock;
    }

    private bool IsAfterLastResume(DateTimeOffset time) => time > ResumedAt.GetValueOrDefault();

    /// <param name="at">When the job was resumed or enabled.</param>
    /// <param name="wasSeen">Whether this record already has the beginning of the suspension.</param>
    /// <param name="began">When a suspension that was not seen began, or null if that is unknown.</param>
    private JobControlRecord EndSuspension(DateTimeOffset at, bool wasSeen, DateTimeOffset? began) => wasSeen
        ? this with { ResumedAt = at }
        : this with { ResumedAt = at, SuspendedAt = began, WasDisabled = false };
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(JobControlRecord))]
[JsonSerializable(typeof(CancelCommand))]
[JsonSerializable(typeof(RequestQueue))]
[JsonSerializable(typeof(CommandSummary))]
internal sealed partial class JobControlJson : JsonSerializerContext;
