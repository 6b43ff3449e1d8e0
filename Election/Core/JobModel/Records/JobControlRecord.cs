using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>
/// The commands and configuration that a leader has applied to a job. It has a separate key in the main ledger, because
/// leaders of earlier releases would drop unknown fields of the job's state.
/// </summary>
internal sealed record JobControlRecord
{
    public const string KeySuffix = "/control";

    public static JobControlRecord None { get; } = new();

    public bool IsPaused { get; init; }

    /// <summary>The last pause or resume command. Earlier releases record only whether the job is paused.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PauseCommand? Pause { get; init; }

    public bool IsDisabled { get; init; }

    /// <summary>When the job was last resumed or enabled. Runs that were due before then are skipped.</summary>
    public DateTimeOffset? ResumedAt { get; init; }

    /// <summary>The last run request that was served, or 0.</summary>
    public long RunRequest { get; init; }

    [JsonIgnore]
    public bool IsSuspended => IsPaused || IsDisabled;

    /// <param name="entries">The ledger's entries below <see cref="JobState.KeyPrefix"/>.</param>
    /// <param name="job">The job's name.</param>
    public static JobControlRecord From(IReadOnlyDictionary<string, string> entries, string job) =>
        !entries.TryGetValue(JobState.KeyPrefix + job + KeySuffix, out var json) ? None
        : UntrustedJson.Parse(json, JobControlJson.Default.JobControlRecord) is not { } record ? None
        : record with { Pause = record.Pause ?? (record.IsPaused ? new(true, DateTimeOffset.MinValue) : null) };

    /// <summary>Applies a pause, a resume and the configuration. An older command has no effect.</summary>
    public JobControlRecord Apply(Commands commands, DateTimeOffset now)
    {
        var pause = PauseCommand.Later(Pause, commands.Pause);
        // A job may have been resumed while there was no leader. Runs that were due after that are still caught up.
        var isNewResume = pause is { IsPaused: false } && pause != Pause && pause.At > ResumedAt.GetValueOrDefault();
        var resumedAt = IsDisabled && !commands.IsDisabled ? now
            : isNewResume ? (pause!.At < now ? pause.At : now)
            : ResumedAt;
        if (commands.Disabling is { IsPaused: false, At: var enabledAt } && enabledAt > resumedAt.GetValueOrDefault() &&
            enabledAt - now <= Moment.MaxClockSkew)
            resumedAt = enabledAt;
        return this with
        {
            IsPaused = pause?.IsPaused == true,
            Pause = pause,
            IsDisabled = commands.IsDisabled,
            ResumedAt = resumedAt,
        };
    }

    public string ToJson() => JsonSerializer.Serialize(this, JobControlJson.Default.JobControlRecord);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(JobControlRecord))]
[JsonSerializable(typeof(CancelCommand))]
[JsonSerializable(typeof(KeyRequests))]
internal sealed partial class JobControlJson : JsonSerializerContext;
