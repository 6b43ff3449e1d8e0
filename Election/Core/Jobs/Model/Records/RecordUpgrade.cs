using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>
/// Converts a job's record from any format that a release has stored to the current one. It writes nothing: the next
/// term that saves the record stores the result.
/// </summary>
internal static class RecordUpgrade
{
    /// <summary>The keys that only earlier releases write.</summary>
    public static readonly string[] KeySuffixes = [KeyRequestSuffix, BackfillSuffix, DismissalSuffix, CanceledSuffix];

    private const string KeyRequestSuffix = "/key-request", BackfillSuffix = "/backfill";
    private const string DismissalSuffix = "/dismissal", CanceledSuffix = "/canceled";

    /// <summary>Every valid cron expression has an occurrence within this time, or none at all.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromDays(366 * 28);

    /// <param name="record">The record as the current format defines it.</param>
    /// <param name="findEntry">Returns the value of one of the job's keys by its suffix, or null.</param>
    public static JobRecord Upgrade(JobRecord record, Func<string, string?> findEntry)
    {
        record = WithSeparateKeys(record, findEntry);
        if (record.State is not { Plan: null or { Backlog: null } } state)
            return record;

        record = WithCarriedChanges(record, state);
        var plan = state.Plan ?? InferPlan(state, record.Runs);
        var unfinished = ListUndatedRuns(record, state, plan);
        if (LacksCurrentRun(state, plan))
            plan = plan with { Current = InferCurrentRun(state with { Plan = plan, LastRuns = record.Runs }) };

        // A cancellation may be recorded only in the current run.
        var canceled = plan.Current is { DroppedAs: PastRun.Canceled, Version: { } version }
            ? CanceledVersion.Add(record.CanceledVersions, new(version, state.RunRequest))
            : record.CanceledVersions;
        return record with { State = state with { Plan = plan }, Unfinished = unfinished, CanceledVersions = canceled };
    }

    /// <summary>These keys are never written or deleted, so they apply only if the plan has nothing later.</summary>
    private static JobRecord WithSeparateKeys(JobRecord record, Func<string, string?> findEntry)
    {
        return record with
        {
            KeyRequest = Math.Max(record.KeyRequest, ReadId(KeyRequestSuffix)),
            ServedBackfill = Math.Max(record.ServedBackfill, ReadId(BackfillSuffix)),
            ServedDismissal = Math.Max(record.ServedDismissal, ReadId(DismissalSuffix)),
            CanceledVersions = record.CanceledVersions ?? CanceledVersion.ListInEffect(ReadCanceled(), record.State),
        };

        long ReadId(string suffix) => JobCommands.ParseId(findEntry(suffix)) ?? 0;

        IReadOnlyList<CanceledVersion>? ReadCanceled() => findEntry(CanceledSuffix) is { } json
            ? UntrustedJson.Parse(json, RunRecordsJson.Default.IReadOnlyListCanceledVersion)
            : null;
    }

    /// <summary>A plan without a backlog carries the changes that the list of unfinished runs may lack.</summary>
    private static JobRecord WithCarriedChanges(JobRecord record, JobState state)
    {
        var changes = state.Plan?.UnfinishedChanges?.Where(change => change?.IsPlausible == true) ?? [];
        var times = changes.Aggregate(record.Unfinished.ListTimes(), UnfinishedRun.Apply);
        return record with
        {
            ServedRetry = Math.Max(record.ServedRetry, record.Unfinished.ServedRetry),
            Unfinished = UnfinishedReader.Describe(record, times),
        };
    }

    /// <summary>A state without a plan has one time: that of the next run, whatever its reason.</summary>
    private static SavedPlan InferPlan(JobState state, IReadOnlyList<PastRun> runs)
    {
        // A manual job is never scheduled, so its next run can only be another attempt.
        var isManual = state.Schedule == JobSchedule.Manual.ToString();
        var dueSince = InferDueSince(state, runs);
        var isInFirstAttempt = state.Status == LeaderJobStatus.Running && state.LastRun == dueSince;
        return new()
        {
            Scheduled = isManual ? null : state.NextRun,
            RepeatAt = isManual ? state.NextRun : null,
            DueSince = dueSince,
            FirstAttemptUntil = isInFirstAttempt ? state.NextRun ?? DateTimeOffset.MaxValue : null,
            Failures = state.Status == LeaderJobStatus.Failed ? 1 : 0,
            Crashes = state.Interrupted,
        };
    }

    private static DateTimeOffset? InferDueSince(JobState state, IReadOnlyList<PastRun> runs)
    {
        if (state.Status is not (LeaderJobStatus.Failed or LeaderJobStatus.Running))
            return null;

        var firstSinceSuccess = runs.Reverse().TakeWhile(run => !run.HasSucceeded).LastOrDefault();
        return JobState.NullIfImplausible(firstSinceSuccess?.Started) ?? state.LastRun;
    }

    /// <summary>Every format that has a job's current run also has whether the job is failing.</summary>
    private static bool LacksCurrentRun(JobState state, SavedPlan plan) =>
        plan is { Current: null, IsFailing: null } && state.Schedule != JobState.ServiceSchedule;

    /// <summary>Returns the run that the last attempt has left without a success, or null.</summary>
    private static SavedRun? InferCurrentRun(JobState state)
    {
        if (RecordReader.GetDueSince(state) is not { } dueSince || state.LastRun is not { } last || last < dueSince)
            return null;

        var due = JobSchedule.ParseCron(state.Schedule)?.LatestDue(dueSince, last) ?? last;
        return new(RunIds.OfDueTime(due), due) { IsScheduled = true, Attempts = Math.Max(state.Plan!.Failures, 1) };
    }

    /// <summary>
    /// Adds and removes the unfinished occurrences of runs that have no scheduled time. Each run is attributed to the
    /// latest occurrence before its start.
    /// </summary>
    private static UnfinishedList ListUndatedRuns(JobRecord record, JobState state, SavedPlan plan)
    {
        var list = record.Unfinished;
        if (!state.HasCronSchedule)
            return list;

        var undated = record.Runs.Where(run => run.ScheduledTime is null && run.Term > list.Term).ToList();
        var canChangeList = list.Runs.Count > 0 || undated.Exists(run => !run.HasSucceeded);
        if (undated.Count == 0 || !canChangeList || JobSchedule.ParseCron(state.Schedule) is not { } schedule)
            return list;

        var dated = undated.Select(run => run with { ScheduledTime = Attribute(run, schedule, plan.Current) })
            .Where(run => run.ScheduledTime is not null)
            .ToList();
        var times = list.ListTimes();
        foreach (var attempts in dated.GroupBy(run => run.ScheduledTime!.Value))
        {
            var outcome = attempts.Any(run => run.HasSucceeded) ? PastRun.Done : attempts.Last().Outcome;
            var count = attempts.Sum(run => run.Outcome == PastRun.Missed ? 0 : Math.Clamp(run.Retries, 0, 1000) + 1);
            // The rules account for the current run and for an occurrence that is still due.
            var isOpen = attempts.Key == plan.Current?.Time || attempts.Key >= plan.Scheduled;
            if (outcome == PastRun.Done || !isOpen)
                times = UnfinishedRun.Apply(times, new(attempts.Key, outcome, count));
        }

        // The term marks these runs as listed, also if they have changed nothing.
        var listed = list.With(times, dated, undated[^1]);
        return listed with { Term = undated.Max(run => run.Term) };
    }

    /// <summary>Returns the occurrence for which a run has started, or null if none fits.</summary>
    private static DateTimeOffset? Attribute(PastRun run, JobSchedule schedule, SavedRun? current)
    {
        if (JobState.NullIfImplausible(run.FirstStarted ?? run.Started) is not { } started)
            return null;

        var isAttemptOfCurrentRun = started >= current?.Time && !run.HasSucceeded;
        if (isAttemptOfCurrentRun)
            return current!.IsScheduled ? current.Time : null;

        return schedule.NextAfter(started - MaxInterval) is { } first && first <= started
            ? schedule.LatestDue(first, started)
            : null;
    }
}
