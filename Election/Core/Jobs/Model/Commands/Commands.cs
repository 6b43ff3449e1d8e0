using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

/// <summary>The commands and configuration for one job or service under one lease.</summary>
/// <param name="Pause">The latest pause or resume command, or null.</param>
/// <param name="IsDisabled">Whether this node's configuration disables the work.</param>
/// <param name="Request">The ID of the latest run request, or 0.</param>
/// <param name="RequestApplies">Whether that request is open, and was made for this lease.</param>
internal readonly record struct Commands(PauseCommand? Pause, bool IsDisabled, long Request, bool RequestApplies)
{
    public bool IsPaused => Pause?.IsPaused == true;

    /// <summary>When the last successful read of the commands began, or null if there was none.</summary>
    public DateTimeOffset? ReadAt { get; init; }

    /// <summary>The last time that partitioned work was disabled on all nodes, or enabled again, or null.</summary>
    public PauseCommand? Disabling { get; init; }

    /// <summary>Since when partitioned work has been disabled on all nodes, or null if it is not.</summary>
    public DateTimeOffset? DisabledAt => Disabling is { IsPaused: true } disabling ? disabling.At : null;

    /// <summary>When <see cref="Request"/> was made, or null if that is unknown.</summary>
    public DateTimeOffset? RequestedAt { get; init; }

    /// <inheritdoc cref="RunRequest.MadeAt"/>
    public DateTimeOffset? RequestMadeAt { get; init; }

    /// <inheritdoc cref="RunRequest.IsRepair"/>
    public bool IsRepair { get; init; }

    /// <summary>What the plan has about the partition's key, or null without a key source.</summary>
    public KeyListing? Listing { get; init; }

    /// <summary>How far the job has come as a leader job if it is partitioned, and the reverse, or null.</summary>
    public OtherKind? OtherKind { get; init; }

    /// <summary>The latest request for this partition alone, or null.</summary>
    public RunRequest? KeyRequest { get; init; }

    public CancelCommand? Cancel { get; init; }

    /// <summary>The retries of cron occurrences, each with its occurrence in <see cref="RunRequest.At"/>.</summary>
    public RequestQueue? Retries { get; init; }

    /// <summary>The requests to run a cron occurrence whether or not it is unfinished, for any lease.</summary>
    public RequestQueue? Backfills { get; init; }

    /// <summary>The requests to remove an occurrence from the unfinished ones, for any lease.</summary>
    public RequestQueue? Dismissals { get; init; }

    /// <summary>The partition's key, or null for the leader.</summary>
    public string? Key { get; init; }

    /// <summary>Lists the retries for this lease. One without keys applies to all leases.</summary>
    public IEnumerable<RunRequest> ListRetries()
    {
        var key = Key;
        return Retries?.Requests.Where(retry => retry.Keys is null || retry.AppliesTo(key, existed: false)) ?? [];
    }
}

/// <summary>A request to run a job once.</summary>
/// <param name="Id">Increases with each request for a job.</param>
/// <param name="Keys">The result of <see cref="Describe"/>, <see cref="AllKeys"/>, or null for a leader job.</param>
/// <param name="IsClosed">Whether the request must not be served again, whatever the job's records say.</param>
internal sealed record RunRequest(long Id, string? Keys, bool IsClosed = false)
{
    /// <summary>Matches all partitions of a fixed count.</summary>
    public const string AllKeys = "*";

    /// <summary>Marks a request that was stored without its keys. It runs whatever already has a record.</summary>
    public const string UnknownKeys = "?";

    private const int HashBytes = 6;

    /// <summary>The <see cref="JobContext.ScheduledTime"/> of a run that serves no unfinished occurrence.</summary>
    public DateTimeOffset? At { get; init => field = JobState.NullIfImplausible(value); }

    /// <summary>
    /// Makes a retry or dismissal apply to all occurrences after <see cref="At"/> through this time. That start is
    /// one tick before a whole second, and so never an occurrence.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Through { get; init => field = JobState.NullIfImplausible(value); }

    /// <summary>When the request was made, if <see cref="At"/> is the time of an earlier run. For display.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? MadeAt { get; init => field = JobState.NullIfImplausible(value); }

    /// <summary>
    /// Whether the request is only for an unfinished occurrence, so that a partition which has finished that since does
    /// not run.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRepair { get; init; }

    /// <summary>Whether it is one of <see cref="Commands.Backfills"/>. Its ledger key shows that.</summary>
    [JsonIgnore]
    public bool IsBackfill { get; init; }

    /// <summary>The number of keys in a result of <see cref="Describe"/>.</summary>
    public static int CountOf(string keys) => keys.Length / Base64Url.GetEncodedLength(HashBytes);

    /// <summary>Hashes the keys, because every node reads the request with each poll.</summary>
    public static string Describe(IEnumerable<string> keys) => string.Concat(keys.Select(Hash));

    /// <param name="key">The partition's key, or null for the leader.</param>
    /// <param name="existed">Whether the job or partition can have existed when the request was made.</param>
    public bool AppliesTo(string? key, bool existed) => !IsClosed && Keys switch
    {
        UnknownKeys => existed,
        null => key is null,
        AllKeys => key is not null,
        _ => key is not null && Keys.Contains(Hash(key), StringComparison.Ordinal),
    };

    /// <summary>Returns a retry or dismissal, without an ID, of all occurrences in a range.</summary>
    public static RunRequest For(TimeRange times, string? keys) =>
        new(0, keys) { At = times.From.ToUniversalTime().AddTicks(-1), Through = times.Through.ToUniversalTime() };

    /// <summary>Whether a retry or dismissal applies to an occurrence.</summary>
    public bool Covers(DateTimeOffset time) => time >= At && time <= (Through ?? At);

    public RunRequest Close() => new(Id, Keys: null, IsClosed: true);

    public static string Hash(string key) =>
        Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(key)).AsSpan(0, HashBytes));
}
