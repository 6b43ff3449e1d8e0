using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>Describes a past run of a job, together with the failed attempts that it retried.</summary>
public sealed record PastRun
{
    /// <summary>The number of runs that are retained per job.</summary>
    internal const int Kept = 20;

    /// <summary>
    /// The maximum length of <see cref="Error"/>, in characters. <see cref="JobState.LastError"/> keeps more of the
    /// latest error.
    /// </summary>
    internal const int MaxErrorLength = 300;

    /// <summary>Appended to the ledger key of the job's state to form the key of its runs.</summary>
    internal const string KeySuffix = "/runs";

    internal const string Done = "done", Failed = "failed", Stopped = "stopped";
    internal const string Interrupted = "interrupted", Canceled = "canceled", Missed = "missed";
    internal const string GivenUp = "given-up";

    private const int MaxCount = 1_000_000;

    /// <summary>Gets the start time of the job's run, by the wall clock of its node.</summary>
    public required DateTimeOffset Started { get; init; }

    /// <summary>
    /// Gets the <see cref="JobContext.ScheduledTime"/> of the run. The value is null for a hosted service, or if an
    /// earlier release has recorded the run without it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ScheduledTime { get; init; }

    /// <summary>
    /// Gets the number of consecutive missed runs that an entry of <see cref="JobState.LastRuns"/> represents, or 0 for
    /// any other entry. <see cref="ScheduledTime"/> is that of the latest. In <see cref="JobState.UnfinishedRuns"/>,
    /// only a span has a count: old occurrences from <see cref="Started"/> on, which can be dismissed but not retried.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int MissedCount { get; init; }

    /// <summary>Gets the ID of the node that ran the job.</summary>
    public required string Node { get; init; }

    /// <summary>Gets the term in which the job ran.</summary>
    public required long Term { get; init; }

    /// <summary>
    /// Gets the version of a run-once job. The value is null for other jobs, or if the leader did not record it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Version { get; init; }

    /// <summary>
    /// Gets the outcome: <c>done</c>, <c>failed</c>, <c>interrupted</c> (the leader was stopped, killed or
    /// disconnected), <c>stopped</c> (a service that ended with its leadership), <c>canceled</c> (by an operator),
    /// <c>missed</c> (replaced by a later occurrence, or too late for <see cref="JobSchedule.StartWithin"/>) or
    /// <c>given-up</c> (an edit of the schedule would have repeated a date, or a job with
    /// <see cref="JobSchedule.RunEveryOccurrence"/> has skipped the run).
    /// </summary>
    public required string Outcome { get; init; }

    /// <summary>Gets the duration in milliseconds, or null if the node stopped before recording it.</summary>
    public double? DurationMs { get; init; }

    /// <summary>
    /// Gets the error message and that of the innermost exception, truncated to <see cref="MaxErrorLength"/>
    /// characters, or why the run was given up. Otherwise the value is null.
    /// </summary>
    public string? Error { get; init; }

    /// <summary>Gets the full name of the exception's type, or null if the run did not fail.</summary>
    public string? ErrorType { get; init; }

    /// <summary>Gets the ID of the run's trace, or null if it was not traced.</summary>
    public string? TraceId { get; init; }

    /// <summary>
    /// Gets the number of consecutive failed attempts of the same run before this one. The other properties describe
    /// the last attempt.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Retries { get; init; }

    /// <summary>Gets the start time of the first attempt, or null if <see cref="Retries"/> is 0.</summary>
    public DateTimeOffset? FirstStarted { get; init; }

    /// <summary>
    /// Gets the error of the first attempt, truncated like <see cref="Error"/>, or null if <see cref="Retries"/> is 0.
    /// </summary>
    public string? FirstError { get; init; }

    /// <summary>
    /// Gets a value indicating whether the job returned after its token was canceled, so that it may be unfinished.
    /// Such a run is not <c>done</c>, unless it has stopped its own host or an earlier release has recorded it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ReturnedAfterCancellation { get; init; }

    /// <summary>The number of attempts that have started for the scheduled time, or 0 if that is unknown.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int Attempts { get; init; }

    /// <summary>Whether it is a retried or owed earlier occurrence, which does not affect the health.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsRetry { get; init; }

    /// <inheritdoc cref="JobState.RequestedAt"/>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal DateTimeOffset? RequestedAt { get; init; }

    /// <summary>The <see cref="ErrorSite.Id"/> of the last failed attempt, or null. A success has none.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Site { get; init; }

    internal bool HasSucceeded => Outcome == Done;

    /// <summary>When the run ended, or null if its stored times are implausible.</summary>
    internal DateTimeOffset? Ended =>
        JobState.NullIfImplausible(Started)?.AddMilliseconds(DurationMs is > 0 and < 1e12 ? DurationMs.Value : 0);

    internal bool HasFailed => Outcome == Failed;

    /// <summary>Returns this run as the latest attempt of a failed one.</summary>
    internal PastRun AsRepeatOf(PastRun failed) => this with
    {
        Retries = Math.Clamp(failed.Retries, 0, int.MaxValue - 1) + 1,
        FirstStarted = failed.FirstStarted ?? failed.Started,
        FirstError = failed.FirstError ?? failed.Error,
        // An attempt that ended without a result still shows where the previous one has thrown.
        Site = HasSucceeded || HasFailed ? Site : failed.Site,
    };

    /// <summary>Returns the last attempt that was neither canceled nor the retry of an earlier run.</summary>
    internal static PastRun? LastAttemptOf(IReadOnlyList<PastRun> runs) =>
        runs.LastOrDefault(run => run is { IsRetry: false, Outcome: not (Missed or Canceled or GivenUp) });

    /// <summary>
    /// Returns the last run since a success that has thrown, or null. An interrupted one keeps only its first error.
    /// </summary>
    internal static PastRun? LastFailureOf(IEnumerable<PastRun> runs) => runs.Where(run => !run.IsRetry).Reverse()
        .TakeWhile(run => !run.HasSucceeded)
        .FirstOrDefault(run => run.HasFailed || run.FirstError is not null);

    internal static string ToJson(IReadOnlyList<PastRun> runs) =>
        JsonSerializer.Serialize(runs, RunRecordsJson.Default.IReadOnlyListPastRun);

    /// <summary>
    /// Parses a job's past runs, or returns an empty list if they are corrupt. At worst, the job then runs again.
    /// </summary>
    internal static IReadOnlyList<PastRun> FromJson(string? json)
    {
        var runs = json is null ? null : UntrustedJson.Parse(json, RunRecordsJson.Default.IReadOnlyListPastRun);
        return [.. Sanitize(runs ?? [])];
    }

    /// <summary>Limits stored entries to what is safe to display and to calculate with.</summary>
    internal static IEnumerable<PastRun> Sanitize(IEnumerable<PastRun> runs) =>
        runs.TakeLast(Kept).Where(run => run is { Node: not null, Outcome: not null }).Select(run => run with
        {
            ScheduledTime = JobState.NullIfImplausible(run.ScheduledTime),
            RequestedAt = JobState.NullIfImplausible(run.RequestedAt),
            MissedCount = Math.Clamp(run.MissedCount, 0, MaxCount),
            Attempts = Math.Clamp(run.Attempts, 0, MaxCount),
            Node = UntrustedText.Line(run.Node),
            Outcome = UntrustedText.Line(run.Outcome),
            Error = UntrustedText.Line(run.Error, MaxErrorLength),
            ErrorType = UntrustedText.Line(run.ErrorType, MaxErrorLength),
            Site = UntrustedText.IsName(run.Site) ? run.Site : null,
            TraceId = IsTraceId(run.TraceId) ? run.TraceId : null,
            FirstStarted = JobState.NullIfImplausible(run.FirstStarted),
            FirstError = UntrustedText.Line(run.FirstError, MaxErrorLength),
        });

    private static bool IsTraceId(string? text) => text is { Length: 32 } && text.All(char.IsAsciiHexDigitLower);
}
