using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>The cluster-wide state of a job, stored in the election's ledger.</summary>
public sealed record JobState
{
    /// <summary>The prefix of the ledger keys that hold job states.</summary>
    internal const string KeyPrefix = "jobs/";

    /// <summary>The maximum number of entries in <see cref="DurationsMs"/>.</summary>
    internal const int DurationsKept = 20;

    /// <summary>The maximum length of <see cref="LastError"/>, in characters.</summary>
    internal const int MaxErrorLength = 4000;

    internal const string Removed = "removed: the leader's build does not have this job";

    internal const string ServiceSchedule = "while leading";

    /// <summary>The stored form of each <see cref="LeaderJobStatus"/>, in the order of the values.</summary>
    private static readonly string[] StatusTexts =
        ["waiting", "running", "done", "failed", "skipped", "removed", "paused", "disabled"];

    /// <summary>Gets the name of the job.</summary>
    public required string Job { get; init; }

    /// <summary>Gets a description of the schedule, for display.</summary>
    public required string Schedule { get; init; }

    /// <summary>
    /// Gets the status for display: <c>waiting</c>, <c>running</c>, <c>done</c>, <c>failed</c>, <c>paused</c>,
    /// <c>disabled</c>, or <c>skipped: </c> or <c>removed: </c> followed by the reason. Code should compare
    /// <see cref="Status"/> instead.
    /// </summary>
    [AllowNull]
    public string State { get; init => field = value ?? "waiting"; } = "waiting";

    /// <summary>Gets the status. An unknown stored value is <see cref="LeaderJobStatus.Waiting"/>.</summary>
    [JsonIgnore]
    public LeaderJobStatus Status
    {
        get => (LeaderJobStatus)Math.Max(Array.IndexOf(StatusTexts, State.Split(':', 2)[0]), 0);
        internal init => State = StatusTexts[(int)value];
    }

    /// <summary>
    /// Gets a value indicating whether the job, or the key of a partition, is paused. Its <see cref="Status"/> is still
    /// <see cref="LeaderJobStatus.Running"/> until a run in progress has ended.
    /// </summary>
    [JsonIgnore]
    public bool IsPaused { get; init; }

    /// <summary>
    /// Gets the start time of the last run, by the wall clock of its node, or null before the first run.
    /// </summary>
    public DateTimeOffset? LastRun { get; init; }

    /// <summary>
    /// Gets the time at which the last successful run ended, by the wall clock of its node, or null if none is known.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? LastSuccess { get; init; }

    /// <summary>Gets the duration of the last finished run in milliseconds, or null if no run has finished.</summary>
    public double? LastDurationMs { get; init; }

    /// <summary>
    /// Gets the durations of up to <see cref="DurationsKept"/> recently finished runs in milliseconds, oldest first.
    /// </summary>
    [AllowNull]
    public IReadOnlyList<double> DurationsMs { get; init => field = value ?? []; } = [];

    /// <summary>
    /// Gets the time at which the next run is due, by the wall clock of the node that wrote this state, or null if no
    /// run is planned. The run starts later if there is no leader at that time.
    /// </summary>
    public DateTimeOffset? NextRun { get; init; }

    /// <summary>Gets the term of the last run, or 0 before the first run.</summary>
    public long LastTerm { get; init; }

    /// <summary>Gets the ID of the node that executed the last run, or null before the first run.</summary>
    public string? LastNode { get; init; }

    /// <summary>
    /// Gets the error message of the last run and that of the innermost exception, truncated to
    /// <see cref="MaxErrorLength"/> characters, or null if the run did not fail. It stays during retries, until the job
    /// succeeds or is next due.
    /// </summary>
    public string? LastError { get; init; }

    /// <summary>
    /// Gets the number of finished runs across the cluster, excluding skipped and interrupted runs. For partitioned
    /// work, it is the sum over the <see cref="PartitionSummary.Sampled"/> partitions.
    /// </summary>
    public long Runs { get; init; }

    /// <summary>
    /// Gets the progress that the current run reported, from 0 to 1, or null if it has reported none.
    /// </summary>
    public double? Progress { get; init; }

    /// <summary>Gets the version that succeeded, for a run-once job.</summary>
    public string? DoneVersion { get; init; }

    /// <summary>
    /// Gets the number of consecutive runs that were interrupted because their leader was stopped, killed or
    /// disconnected.
    /// </summary>
    public int Interrupted { get; init; }

    /// <summary>
    /// Gets up to <see cref="PastRun.Kept"/> recent runs, oldest first. They are stored under a separate ledger key.
    /// </summary>
    [JsonIgnore]
    public IReadOnlyList<PastRun> LastRuns { get; init; } = [];

    /// <summary>
    /// Gets up to 20 of the latest occurrences of a cron job that have not succeeded, oldest first: one entry for each
    /// <see cref="PastRun.ScheduledTime"/> that failed or was interrupted, missed or canceled. Pass that time to
    /// <see cref="ILeaderElection.RetryJobAsync"/>. Earlier ones take the place of those that are resolved, and
    /// <see cref="ILeaderElection.GetUnfinishedRunsAsync"/> returns all of them.
    /// </summary>
    /// <remarks>
    /// An occurrence that came due while the job was paused is listed as missed, unless the job is due
    /// more than hourly. Those of a disabled job are not listed. An entry whose run has left
    /// <see cref="LastRuns"/> keeps only its times, outcome, node, trace and the beginning of its error.
    /// </remarks>
    [JsonIgnore]
    public IReadOnlyList<PastRun> UnfinishedRuns { get; init; } = [];

    /// <summary>
    /// Gets the number of all unfinished runs, of which <see cref="UnfinishedRuns"/> has the latest. For a partitioned
    /// job, it is the sum over all keys.
    /// </summary>
    [JsonIgnore]
    public long UnfinishedCount { get; init; }

    /// <summary>
    /// Gets the number of past occurrences that will run by themselves, because the job has
    /// <see cref="JobSchedule.RunEveryOccurrence"/>. Those that have had an attempt are also unfinished runs.
    /// </summary>
    [JsonIgnore]
    public long OwedCount { get; init; }

    /// <summary>
    /// Gets the summary of a partitioned job or service in the result of <see cref="ILeaderElection.GetJobsAsync"/>.
    /// The value is null for the leader's work, and in the state of a single partition.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PartitionSummary? Partitions { get; init; }

    /// <summary>The last run request for which a run has started, or 0 if there was none.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal long RunRequest { get; init; }

    /// <summary>When the run was requested, or null if no request has started it.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal DateTimeOffset? RequestedAt { get; init; }

    /// <summary>The last run request that a success has followed, or 0.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal long SucceededRequest { get; init; }

    /// <summary>Null in states that the application receives, and before a job's first record.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal SavedPlan? Plan { get; init; }

    /// <summary>What the library's readers need besides the public members. It is not stored.</summary>
    internal JobView View { get; init; } = JobView.None;

    /// <summary>Whether the job is paused, disabled, or not in the leader's build.</summary>
    internal bool IsSuspended => IsPaused || View.IsDisabled || Status == LeaderJobStatus.Removed;

    internal bool HasCronSchedule => JobSchedule.IsCronText(Schedule);

    /// <summary>Reads the states of all jobs of an election from the store, ordered by name.</summary>
    /// <exception cref="StoreUnavailableException">The store is unavailable.</exception>
    internal static Task<IReadOnlyList<JobState>> ReadAllAsync(
        ILedger ledger, string election, CancellationToken cancellationToken) =>
        JobStateReader.ReadAllAsync(ledger, election, [], cancellationToken);

    internal static DateTimeOffset? NullIfImplausible(DateTimeOffset? time) =>
        time is { Year: >= 2000 and < 2200 } ? time : null;

    /// <summary>
    /// Returns the job's state after a run that finished, successfully or not, without being interrupted.
    /// </summary>
    internal JobState WithFinishedRun(TimeSpan duration) => this with
    {
        Status = LeaderJobStatus.Waiting,
        LastDurationMs = duration.TotalMilliseconds,
        DurationsMs = [.. DurationsMs.Append(Math.Round(duration.TotalMilliseconds, 3)).TakeLast(DurationsKept)],
        Runs = Runs + 1,
        Interrupted = 0,
    };

    /// <summary>Returns the state of a run-once job whose version has succeeded.</summary>
    internal JobState AsDone(string version) =>
        this with { State = "done", DoneVersion = version, LastError = null, Progress = null, Interrupted = 0 };

    /// <summary>Also counts what has come due during a pause, or without a leader.</summary>
    internal JobState WithOwedAt(DateTimeOffset now, DateTimeOffset? disabledAt = null) =>
        View.Record.FindUnrecordedOwed(now, disabledAt) is { } due
            ? this with { OwedCount = OwedCount + due.Count, View = View with { Owed = [.. View.Owed, due] } }
            : this;

    internal JobState AsInterrupted() => this with { Status = LeaderJobStatus.Waiting, Interrupted = Interrupted + 1 };

    internal JobState AsSkipped(string? reason) =>
        this with { State = $"skipped: {ErrorText.Truncate(reason, MaxErrorLength)}", Interrupted = 0 };

    internal JobState WithoutDeadline() => this with { View = View with { Deadline = null } };

    internal JobState WithControl(bool isPaused, bool isDisabled)
    {
        if (!isPaused && !isDisabled)
            return this;

        var view = View with { Deadline = null, IsDisabled = isDisabled };
        var suspended = this with { IsPaused = isPaused, NextRun = null, View = view };
        if (Status is LeaderJobStatus.Running or LeaderJobStatus.Removed)
            return suspended;

        return suspended with { Status = isDisabled ? LeaderJobStatus.Disabled : LeaderJobStatus.Paused };
    }

    internal string ToJson() => JsonSerializer.Serialize(this, JobStateJson.Default.JobState);

    /// <summary>
    /// Parses a job state, or returns null if it is invalid, so that one corrupt value does not stop all of a leader's
    /// jobs. Other applications can write to the ledger, so implausible times, which would overflow in calculations,
    /// are discarded.
    /// </summary>
    internal static JobState? FromJson(string json)
    {
        if (UntrustedJson.Parse(json, JobStateJson.Default.JobState) is not { } parsed)
            return null;

        return parsed with
        {
            Schedule = UntrustedText.Line(parsed.Schedule),
            State = UntrustedText.Line(parsed.State),
            LastNode = UntrustedText.Line(parsed.LastNode),
            LastError = UntrustedText.Lines(parsed.LastError, MaxErrorLength),
            DurationsMs = [.. parsed.DurationsMs.TakeLast(DurationsKept)],
            LastRun = NullIfImplausible(parsed.LastRun),
            RequestedAt = NullIfImplausible(parsed.RequestedAt),
            LastSuccess = NullIfImplausible(parsed.LastSuccess),
            NextRun = NullIfImplausible(parsed.NextRun),
            Partitions = null,
            Plan = parsed.Plan is { RunningRetry: { } retry } plan
                ? plan with { RunningRetry = retry.Sanitize() }
                : parsed.Plan,
        };
    }
}

// Other applications can write to the ledger, so reject a null job name or schedule before it reaches the election
// page.
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(JobState))]
internal sealed partial class JobStateJson : JsonSerializerContext;
