using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>What the whole cluster knows of a job; kept in the election's ledger.</summary>
public sealed record JobState
{
    /// <summary>Where job states stand in the ledger.</summary>
    public const string KeyPrefix = "jobs/";

    /// <summary>How many durations are kept.</summary>
    public const int DurationsKept = 20;

    /// <summary>How many characters of an error are kept.</summary>
    public const int LongestError = 4000;

    internal const string Removed = "removed: the leader's build does not have this job";

    /// <summary>The job's name.</summary>
    public required string Job { get; init; }

    /// <summary>Its schedule in words.</summary>
    public required string Schedule { get; init; }

    /// <summary><c>waiting</c>, <c>running</c>, <c>done</c>, <c>failed</c>, or <c>skipped: </c> or <c>removed: </c> followed by the reason.</summary>
    [AllowNull]
    public string State { get; init => field = value ?? "waiting"; } = "waiting";

    /// <summary>When the last run started, by the wall clock of its node; null before the first.</summary>
    public DateTimeOffset? LastRun { get; init; }

    /// <summary>How long the last ended run took, in milliseconds; null before the first end.</summary>
    public double? LastDurationMs { get; init; }

    /// <summary>How long each of the last ended runs took, in milliseconds, oldest first; at most <see cref="DurationsKept"/>.</summary>
    [AllowNull]
    public IReadOnlyList<double> DurationsMs { get; init => field = value ?? []; } = [];

    /// <summary>
    /// When the next run is due, by the wall clock of the node that wrote this and at the earliest under a leader; null
    /// when none is planned.
    /// </summary>
    public DateTimeOffset? NextRun { get; init; }

    /// <summary>The term of the last run, 0 before the first.</summary>
    public long LastTerm { get; init; }

    /// <summary>The node of the last run; null before the first.</summary>
    public string? LastNode { get; init; }

    /// <summary>The error of the last run, cut after <see cref="LongestError"/> characters; null when it did not fail.</summary>
    public string? LastError { get; init; }

    /// <summary>Ended runs of the whole cluster; skipped and interrupted ones do not count.</summary>
    public long Runs { get; init; }

    /// <summary>How far a running one says it is, 0 to 1; null when it does not say.</summary>
    public double? Progress { get; init; }

    /// <summary>The version that has succeeded, for a job that runs once.</summary>
    public string? DoneVersion { get; init; }

    /// <summary>How many runs in a row were interrupted, because their leader was stopped, killed or cut off.</summary>
    public int Interrupted { get; init; }

    /// <summary>The last runs, oldest first; at most <see cref="PastRun.Kept"/>. They are kept beside this state.</summary>
    [JsonIgnore]
    public IReadOnlyList<PastRun> LastRuns { get; init; } = [];

    /// <summary>Reads the states of all jobs of an election from the store, ordered by name.</summary>
    /// <exception cref="StoreUnavailableException">The store is unavailable.</exception>
    public static async Task<IReadOnlyList<JobState>> ReadAllAsync(ILedger ledger, string election, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(ledger);
        var entries = await ledger.ReadAsync(election, KeyPrefix, cancellationToken);
        var states = entries.Keys.Select(key => key[KeyPrefix.Length..])
            .Where(job => job != MigrationJob.JobName && !job.EndsWith(PastRun.KeySuffix, StringComparison.Ordinal))
            .Select(job => ForDisplay(job, JobRecord.From(entries, job)))
            .OfType<JobState>()
            .ToList();
        // A run under a later term shows that the catalog is not the current leader's.
        if (JobCatalog.From(entries) is { } catalog && states.TrueForAll(state => state.LastTerm <= catalog.Term))
            states = states.ConvertAll(state => catalog.Jobs.ContainsKey(state.Job) ? state : state with { State = Removed, NextRun = null });
        var migrations = ForDisplay(MigrationJob.JobName, await MigrationRecord.ReadForDisplayAsync(ledger, election, entries, cancellationToken));
        return [.. states.Append(migrations).OfType<JobState>().OrderBy(state => state.Job, StringComparer.Ordinal).DistinctBy(state => state.Job)];
    }

    /// <summary>The name comes from the key, because the value could claim the name of another job.</summary>
    private static JobState? ForDisplay(string job, JobRecord record) =>
        record.State is { } state ? state with { Job = ForeignText.Line(job), LastRuns = record.Runs } : null;

    private static DateTimeOffset? Reasonable(DateTimeOffset? time) => time is { Year: >= 2000 and < 2200 } ? time : null;

    /// <summary>The state after a run that ended by itself, well or not.</summary>
    internal JobState Ended(TimeSpan took) => this with
    {
        LastDurationMs = took.TotalMilliseconds,
        DurationsMs = [.. DurationsMs.Append(Math.Round(took.TotalMilliseconds, 3)).TakeLast(DurationsKept)],
        Runs = Runs + 1,
    };

    /// <summary>A write that was given up may arrive after the result of a job that runs once. Its last runs then know better than this.</summary>
    internal bool HidesSuccess(string version, IReadOnlyList<PastRun> runs) => DoneVersion != version
        && runs is [.., { Outcome: JobRun.Done } last] && last.Version == version && last.Term == LastTerm && last.Started >= LastRun;

    /// <summary>Whether this is the delayed record of a run's start, which has overwritten the result of the same run.</summary>
    internal bool HidesCompletion(IReadOnlyList<PastRun> runs) =>
        State == "running" && runs is [.., { Outcome: JobRun.Done } last] && last.Term == LastTerm && last.Started == LastRun;

    internal string ToJson() => JsonSerializer.Serialize(this, JobStateJson.Default.JobState);

    /// <summary>
    /// Null for what is no state: one damaged value must not keep all jobs of a leader from running. Others may write into the ledger, so
    /// a time out of all reason is none: to reckon with it would fail.
    /// </summary>
    internal static JobState? FromJson(string json)
    {
        return ForeignJson.Parse(json, JobStateJson.Default.JobState) is { } read
            ? read with
            {
                Schedule = ForeignText.Line(read.Schedule),
                State = ForeignText.Line(read.State),
                LastNode = ForeignText.Line(read.LastNode),
                LastError = ForeignText.Lines(read.LastError, LongestError),
                DurationsMs = [.. read.DurationsMs.TakeLast(DurationsKept)],
                LastRun = Reasonable(read.LastRun),
                NextRun = Reasonable(read.NextRun),
            }
            : null;
    }
}

// Others may write into the ledger: a name or a schedule that is null would be met by whoever shows it.
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(JobState))]
internal sealed partial class JobStateJson : JsonSerializerContext;
