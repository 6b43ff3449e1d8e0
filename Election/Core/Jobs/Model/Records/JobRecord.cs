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

    /// <summary>The suffix of the ledger key that lists a job's succeeded versions.</summary>
    public const string VersionsSuffix = "/versions";

    public static JobRecord None { get; } = new(null, [], []);

    /// <summary>Whether the ledger has a state that cannot be parsed, so that it is unknown what is due.</summary>
    public bool IsUnreadable { get; init; }

    public JobControlRecord Control { get; init; } = JobControlRecord.None;

    /// <summary>The last request for this partition alone that has started, or 0.</summary>
    public long KeyRequest { get; init; }

    /// <inheritdoc cref="RetryQueue.ServedBackfill"/>
    public long ServedBackfill { get; init; }

    /// <inheritdoc cref="JobPlan.ServedDismissal"/>
    public long ServedDismissal { get; init; }

    public Backlog Backlog { get; init; } = Backlog.None;

    /// <summary>The details of the latest unfinished occurrences in <see cref="Backlog"/>.</summary>
    public UnfinishedList Unfinished { get; init; } = UnfinishedList.None;

    /// <summary>Null unless an earlier release has left one.</summary>
    public BacklogCopy? Copy { get; init; }

    /// <summary>Whether the stored plan has a backlog beside the copy, which can therefore be cleared.</summary>
    public bool HasSupersededCopy { get; init; }

    /// <inheritdoc cref="JobPlan.CanceledVersions"/>
    public IReadOnlyList<CanceledVersion>? CanceledVersions { get; init; }

    /// <summary>Where the job has thrown, the latest site last. Null if their key has never been written.</summary>
    public IReadOnlyList<ErrorSite>? ErrorSites { get; init; }

    public bool IsSkipped => State?.Status == LeaderJobStatus.Skipped;

    /// <summary>
    /// The version of a run-once job in the last owner's build. A plan of an earlier release shows it only by its runs.
    /// </summary>
    public string? OwnerVersion => State?.Plan?.Version ?? State?.Plan?.Current?.Version ?? State?.DoneVersion;

    /// <inheritdoc cref="RetryQueue.Served"/>
    public long ServedRetry { get; init; }

    /// <summary>
    /// The run of an earlier occurrence that has started. In a record of an earlier release, the key that shows a retry
    /// as served also has its outcome.
    /// </summary>
    public RunningRetry? RunningRetry => State?.Plan switch
    {
        { RunningBackfill: { } backfill } => backfill,
        { RunningOwed: { } owed } => owed,
        { RunningRetry: { } retry } when retry.Id > ServedRetry => retry,
        _ => null,
    };

    /// <summary>Returns the owed occurrences that have come due since the record was written, or null.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="disabledAt">See <see cref="Commands.DisabledAt"/>. No owner exists that could record it.</param>
    public OccurrenceRange? FindUnrecordedOwed(DateTimeOffset now, DateTimeOffset? disabledAt)
    {
        var through = disabledAt < now ? disabledAt.Value : now;
        if (State?.Plan is not { Scheduled: { } position } plan || position > through)
            return null;

        if (Backlog.OwedSince is not { } since || Control.IsDisabled || Backlog.IsRemoved)
            return null;

        if (JobSchedule.ParseCron(State.Schedule) is not { } cron)
            return null;

        var start = position > since ? position : since.AddTicks(1);
        return OccurrenceRange.Between(cron with { Ends = plan.Ends }, start, through.AddTicks(1));
    }

    /// <summary>Takes the job's name from its ledger key, because the stored state could claim another.</summary>
    public JobState? ForDisplay(string job)
    {
        if (State is null)
            return null;

        var state = State with
        {
            Job = UntrustedText.Line(job),
            LastRuns = Runs,
            UnfinishedRuns = UnfinishedReader.ForDisplay(this),
            UnfinishedCount = UnfinishedReader.Count(this),
            OwedCount = Backlog.IsRemoved ? 0 : Backlog.Owed.Count,
            View = new(this)
            {
                Deadline = JobDeadline.Of(State with { LastRuns = Runs }),
                Outcomes = GetOutcomes(State),
                Owed = Backlog.IsRemoved ? [] : Backlog.Owed.Ranges,
            },
            Plan = null,
        };
        if (RunningRetry?.Attempt is not { } retry)
            return state;

        return state with
        {
            Status = LeaderJobStatus.Running,
            LastRun = retry.Started,
            LastNode = retry.Node,
            LastTerm = retry.Term,
        };
    }

    /// <summary>Adds an attempt to the history, where it replaces a failed attempt of the same run.</summary>
    public JobRecord WithAttempt(PastRun attempt)
    {
        var previous = FindEntryOfSameRun(attempt);
        var runs = attempt.Attempts > 1 && previous is { HasFailed: true }
            ? Runs.Where(run => !ReferenceEquals(run, previous)).Append(attempt.AsRepeatOf(previous))
            : Runs.Append(attempt);
        var succeeded = attempt.HasSucceeded ? attempt.Version : null;
        return this with
        {
            Runs = Limit([.. runs]),
            Versions = succeeded is null ? Versions : Recent([.. Versions, succeeded]),
        };
    }

    public JobRecord WithSite(ErrorSite? site) =>
        site is null ? this : this with { ErrorSites = ErrorSite.Add(ErrorSites ?? [], site) };

    /// <summary>Adds a run that was missed or canceled while it waited. Consecutive misses are one entry.</summary>
    public JobRecord WithUnstartedRun(PastRun run)
    {
        if (run.MissedCount == 0 || Runs is not [.., { MissedCount: > 0 } earlier])
            return this with { Runs = Limit([.. Runs, run]) };

        // A term whose state was not written has recorded the same miss.
        if (run.ScheduledTime <= earlier.ScheduledTime && run.Term != earlier.Term)
            return this;

        var merged = run with { MissedCount = int.CreateSaturating((long)earlier.MissedCount + run.MissedCount) };
        return this with { Runs = [.. Runs.SkipLast(1), merged] };
    }

    /// <summary>The newest <see cref="MaxVersions"/> distinct job versions, oldest first.</summary>
    public static IReadOnlyList<string> Recent(IEnumerable<string> versions) =>
        [.. versions.Reverse().Distinct().Take(MaxVersions).Reverse()];

    public static IReadOnlyList<string> ParseVersions(string? json) =>
        (json is null ? null : UntrustedJson.Parse(json, VersionsJson.Default.IReadOnlyListString)) ?? [];

    public static string ToJson(IReadOnlyList<string> versions) =>
        JsonSerializer.Serialize(versions, VersionsJson.Default.IReadOnlyListString);

    private PastRun? FindEntryOfSameRun(PastRun attempt)
    {
        if (Runs.LastOrDefault(run => run.ScheduledTime == attempt.ScheduledTime) is { } entry)
            return entry;

        // A last entry without a scheduled time is taken to be the current run, which an operator's retry of an
        // earlier occurrence does not continue.
        if (attempt.IsRetry)
            return null;

        return Runs is [.., { ScheduledTime: null } last] ? last : null;
    }

    private Outcomes GetOutcomes(JobState state)
    {
        // A rollback returns to a version that has succeeded, whatever the plan says about a later one.
        if (state.Status == LeaderJobStatus.Done)
            return Outcomes.None;

        var isDown = state.Status == LeaderJobStatus.Failed;
        var hasFailed = isDown || state.Plan?.FailedRuns > 0;
        // A scheduled start clears the last error.
        var failure = PastRun.LastFailureOf(Runs);
        var latestError = state.LastError ?? failure?.Error ?? failure?.FirstError;
        return new()
        {
            IsDown = isDown,
            Error = hasFailed ? latestError : null,
            Crashes = state.Plan?.Crashes ?? 0,
            // A service and an upgraded record have no verdict.
            StoredVerdict = state.Plan?.IsFailing ?? isDown,
        };
    }

    /// <summary>Retries and misses must not push out the last attempt, whose result the state may lack.</summary>
    private static List<PastRun> Limit(List<PastRun> runs)
    {
        if (runs.Count > PastRun.Kept)
            runs.RemoveAt(ReferenceEquals(runs[0], PastRun.LastAttemptOf(runs)) ? 1 : 0);

        return runs;
    }
}

[JsonSerializable(typeof(IReadOnlyList<string>))]
internal sealed partial class VersionsJson : JsonSerializerContext;
