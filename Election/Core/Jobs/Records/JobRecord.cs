using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>Everything that a ledger holds about one job.</summary>
/// <param name="State">The job's state, or null if it is missing or corrupt.</param>
/// <param name="Runs">The job's most recent runs, oldest first.</param>
/// <param name="Versions">The recent versions of a run-once job that succeeded, oldest first.</param>
internal sealed record JobRecord(JobState? State, IReadOnlyList<PastRun> Runs, IReadOnlyList<string> Versions)
{
    public const int MaxVersions = 50;

    /// <summary>
    /// The suffix of the ledger key that lists a job's succeeded versions. Earlier releases neither overwrite this key
    /// nor mistake its value, an array, for a job's state.
    /// </summary>
    public const string VersionsSuffix = "/versions";

    public static JobRecord None { get; } = new(null, [], []);

    public JobControlRecord Control { get; init; } = JobControlRecord.None;

    public bool IsSkipped => State?.Status == LeaderJobStatus.Skipped;

    /// <param name="entries">The ledger's entries below <see cref="JobState.KeyPrefix"/>.</param>
    /// <param name="job">The job's name.</param>
    public static JobRecord From(IReadOnlyDictionary<string, string> entries, string job)
    {
        var key = JobState.KeyPrefix + job;
        var state = entries.TryGetValue(key, out var json) ? JobState.FromJson(json) : null;
        var runs = PastRun.FromJson(entries.GetValueOrDefault(key + PastRun.KeySuffix));
        // Earlier releases record a success only among the runs.
        if (state?.Schedule != JobState.ServiceSchedule && runs.LastOrDefault(run => run.HasSucceeded) is { } success)
            state = state is null ? null : state with { LastSuccess = success.Ended };
        // A job's state, runs and versions are written under separate keys, and earlier releases write only the first
        // two. Any of them proves that a version succeeded.
        string?[] versions =
        [
            .. ParseVersions(entries.GetValueOrDefault(key + VersionsSuffix)),
            .. runs.Where(run => run.HasSucceeded).Select(run => run.Version),
            state?.DoneVersion,
        ];
        return new JobRecord(state, runs, Recent(versions.OfType<string>()))
        {
            Control = JobControlRecord.From(entries, job),
        };
    }

    /// <summary>Closes a run that the previous term left open, and converts the record for the rules.</summary>
    /// <param name="version">The version of a run-once job in this build, or null.</param>
    public (JobRecord Record, JobHistory History) Recover(string? version)
    {
        if (State is not { } state)
            return (this, new(new() { Control = Control }, null, false, false, Versions));
        var record = this;
        var hasCrashed = false;
        if (IsSuccessHidden(state, version))
        {
            state = state.WithFinishedRun(TimeSpan.FromMilliseconds(Runs[^1].DurationMs ?? 0)) with
            {
                State = "waiting",
                DoneVersion = Runs[^1].Version,
                LastError = null,
            };
        }
        else if (state.Status == LeaderJobStatus.Running)
        {
            hasCrashed = true;
            if (state is { LastRun: { } started, LastNode: { } node })
                record = WithRun(
                    new() { Started = started, Node = node, Term = state.LastTerm, Outcome = PastRun.Interrupted });
            state = state with { State = "waiting", Interrupted = state.Interrupted + 1 };
        }

        // A rollback returns to a version that has succeeded, whatever became of the later one.
        if (version is not null && Versions.Contains(version))
            state = state with { State = "done" };
        return (
            record with { State = state },
            new(ToPlan(State), state.LastRun, hasCrashed, state.Interrupted > 0, Versions));
    }

    public JobRecord WithRun(PastRun run, bool isRetry = false) => this with
    {
        Runs = isRetry && Runs is [.., { HasFailed: true } failed]
            ? [.. Runs.SkipLast(1), run.AsRetryOf(failed)]
            : [.. Runs.Append(run).TakeLast(PastRun.Kept)],
        Versions = run is { HasSucceeded: true, Version: { } version } ? Recent([.. Versions, version]) : Versions,
    };

    /// <summary>The newest <see cref="MaxVersions"/> distinct job versions, oldest first.</summary>
    public static IReadOnlyList<string> Recent(IEnumerable<string> versions) =>
        [.. versions.Reverse().Distinct().Take(MaxVersions).Reverse()];

    public static IReadOnlyList<string> ParseVersions(string? json) =>
        (json is null ? null : UntrustedJson.Parse(json, VersionsJson.Default.IReadOnlyListString)) ?? [];

    public static string ToJson(IReadOnlyList<string> versions) =>
        JsonSerializer.Serialize(versions, VersionsJson.Default.IReadOnlyListString);

    /// <summary>
    /// Whether the runs show a success that the state lacks, because its write failed or, in an earlier release, was
    /// overtaken by an abandoned one.
    /// </summary>
    private bool IsSuccessHidden(JobState state, string? version) =>
        Runs is [.., { HasSucceeded: true } last] && last.Term == state.LastTerm &&
        ((state.Status == LeaderJobStatus.Running && last.Started == state.LastRun) ||
            (version is not null && last.Version == version && state.DoneVersion != version &&
                last.Started >= state.LastRun));

    private SavedPlan ToPlan(JobState state)
    {
        // Earlier releases store one time: that of the next run, whatever its reason.
        var isManual = state.Schedule == JobSchedule.Manual.ToString();
        var plan = state.Plan ?? new()
        {
            Scheduled = isManual ? null : state.NextRun,
            RetryAt = isManual ? state.NextRun : null,
            Failures = state.Status == LeaderJobStatus.Failed ? 1 : 0,
            Crashes = state.Interrupted,
        };
        // A periodic job that another leader skipped may be able to run on this node.
        var isSkipped = IsSkipped && state.Schedule.StartsWith(JobSchedule.PeriodPrefix, StringComparison.Ordinal);
        return plan with
        {
            Scheduled = isSkipped ? null : plan.Scheduled,
            DueSince = JobDeadline.GetDueSince(state with { LastRuns = Runs }),
            Schedule = state.Schedule,
            Control = Control,
            StartedRequest = state.RunRequest,
        };
    }
}

[JsonSerializable(typeof(IReadOnlyList<string>))]
internal sealed partial class VersionsJson : JsonSerializerContext;
