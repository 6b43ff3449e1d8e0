namespace AspireElection.Jobs;

/// <summary>Reads a job's record, and repairs what a crash or a lost write has left.</summary>
internal static class RecordReader
{
    /// <param name="entries">The ledger's entries below <see cref="JobState.KeyPrefix"/>.</param>
    /// <param name="job">The job's name.</param>
    public static JobRecord Read(IReadOnlyDictionary<string, string> entries, string job)
    {
        var key = JobState.KeyPrefix + job;
        var state = entries.TryGetValue(key, out var json) ? JobState.FromJson(json) : null;
        var runs = PastRun.FromJson(entries.GetValueOrDefault(key + PastRun.KeySuffix));
        // The runs may have a success that the state lacks.
        var success = runs.LastOrDefault(run => run is { HasSucceeded: true, IsRetry: false });
        if (state is { Schedule: not JobState.ServiceSchedule } && success is not null)
            state = state with { LastSuccess = success.Ended };

        // A job's state, runs and versions are written under separate keys. Any of them proves that a version
        // succeeded.
        string?[] versions =
        [
            .. JobRecord.ParseVersions(entries.GetValueOrDefault(key + JobRecord.VersionsSuffix)),
            .. runs.Where(run => run.HasSucceeded).Select(run => run.Version),
            state?.DoneVersion,
        ];
        var copy = BacklogCopy.FromJson(entries.GetValueOrDefault(key + BacklogCopy.KeySuffix));
        var record = new JobRecord(state, runs, JobRecord.Recent(versions.OfType<string>()))
        {
            IsUnreadable = json is not null && state is null,
            Unfinished = UnfinishedList.FromJson(entries.GetValueOrDefault(key + UnfinishedList.KeySuffix)),
            Copy = copy,
            HasSupersededCopy = copy is not null && state?.Plan?.Backlog is not null,
            CanceledVersions = CanceledVersion.ListInEffect(state?.Plan?.CanceledVersions, state),
            ErrorSites = ErrorSite.FromJson(entries.GetValueOrDefault(key + ErrorSite.KeySuffix)),
            Control = JobControlRecord.From(entries, job),
            KeyRequest = state?.Plan?.KeyRequest ?? 0,
            ServedRetry = state?.Plan?.ServedRetry ?? 0,
            ServedBackfill = state?.Plan?.ServedBackfill ?? 0,
            ServedDismissal = state?.Plan?.ServedDismissal ?? 0,
        };
        record = RecordUpgrade.Upgrade(record, suffix => entries.GetValueOrDefault(key + suffix));
        return UnfinishedReader.WithBacklog(record, state?.Plan?.Backlog ?? BacklogUpgrade.Convert(record));
    }

    /// <summary>Closes a run that the previous term left open, and converts the record for the rules.</summary>
    public static (JobRecord Record, JobHistory History) Recover(this JobRecord stored, WorkDefinition work)
    {
        var record = stored with { State = stored.State ?? work.InitialState };
        var version = work.Schedule?.Version;
        var hidden = stored.State is null ? null : FindHiddenSuccess(stored, stored.State, version);
        var hasCrashed = hidden is null && record.State.Status == LeaderJobStatus.Running;
        if (hidden is not null)
            record = WithSuccess(record, hidden);
        else if (hasCrashed)
            record = WithCrash(record);

        // A rollback returns to a version that has succeeded, whatever became of the later one.
        var state = record.State!;
        if (version is not null && stored.Versions.Contains(version))
            state = state with { Status = LeaderJobStatus.Done, DoneVersion = state.DoneVersion ?? version };

        var plan = ToPlan(stored);
        if (hidden is not null)
            plan = WithoutFailures(plan);

        if (plan.RunningRetry is { } retry && FindResult(stored, retry) is null)
            record = record.WithAttempt(retry.Attempt);

        var successes = record.Runs.Where(run => run.HasSucceeded);
        var history = new JobHistory(plan, state.LastRun, hasCrashed, state.Interrupted > 0, stored.Versions)
        {
            LastScheduledTime = FindLastScheduledTime(record.Runs, state.LastRun),
            SucceededTimes = [.. successes.Select(run => run.ScheduledTime).OfType<DateTimeOffset>()],
        };
        return (record with { State = state }, history);
    }

    /// <summary>
    /// Returns since when a success is missing, or null. The runs show a success even if the write of its state was
    /// lost.
    /// </summary>
    public static DateTimeOffset? GetDueSince(JobState state) => HidesSuccess(state) ? null : state.Plan?.DueSince;

    /// <summary>Whether the state says that an attempt is running which, by the history, has succeeded.</summary>
    private static bool HidesSuccess(JobState state) =>
        state.Status == LeaderJobStatus.Running &&
        PastRun.LastAttemptOf(state.LastRuns) is { HasSucceeded: true } last && last.Started == state.LastRun;

    /// <summary>Returns a success that the runs show and the state lacks, because its write was lost.</summary>
    private static PastRun? FindHiddenSuccess(JobRecord record, JobState state, string? version)
    {
        if (PastRun.LastAttemptOf(record.Runs) is not { HasSucceeded: true } last || last.Term != state.LastTerm)
            return null;

        var isShownAsRunning = state.Status == LeaderJobStatus.Running && last.Started == state.LastRun;
        if (isShownAsRunning)
            return last;

        var stateLacksVersion = version is not null && last.Version == version && state.DoneVersion != version;
        var isLatestAttempt = last.Started >= state.LastRun;
        return stateLacksVersion && isLatestAttempt ? last : null;
    }

    /// <summary>Uses the start time of a run that has no scheduled time, or whose entry was lost.</summary>
    private static DateTimeOffset? FindLastScheduledTime(IReadOnlyList<PastRun> runs, DateTimeOffset? lastStart)
    {
        var times = runs.Where(run => run.Outcome != PastRun.GivenUp)
            .Select(run => (DateTimeOffset?)(run.ScheduledTime ?? run.Started));
        var hasLastRun = runs.Any(run => run.Started == lastStart);
        return hasLastRun ? times.Max() : times.Append(lastStart).Max();
    }

    private static JobRecord WithSuccess(JobRecord record, PastRun success)
    {
        var finished = record.State!.WithFinishedRun(TimeSpan.FromMilliseconds(success.DurationMs ?? 0));
        return record with { State = finished with { DoneVersion = success.Version, LastError = null } };
    }

    private static JobRecord WithCrash(JobRecord record)
    {
        var state = record.State!;
        if (state is { LastRun: { } started, LastNode: { } node })
        {
            record = record.WithAttempt(new()
            {
                Started = started,
                Node = node,
                Term = state.LastTerm,
                Outcome = PastRun.Interrupted,
                ScheduledTime = state.Plan?.Current?.Time,
                RequestedAt = state.RequestedAt,
                Attempts = state.Plan?.Current?.Attempts ?? 0,
            });
        }

        return record with { State = state.AsInterrupted() };
    }

    private static SavedPlan WithoutFailures(SavedPlan plan) =>
        plan with { Current = null, DueSince = null, RepeatAt = null, Backoff = default, FailedRuns = 0 };

    /// <summary>Only their starts distinguish two backfills of one occurrence.</summary>
    private static PastRun? FindResult(JobRecord record, RunningRetry retry) => record.Runs.LastOrDefault(run =>
        (run.ScheduledTime, run.Attempts, run.Term, run.Started) ==
        (retry.Attempt.ScheduledTime, retry.Attempt.Attempts, retry.Attempt.Term, retry.Attempt.Started));

    /// <summary>Collects the plan from the job's keys.</summary>
    private static SavedPlan ToPlan(JobRecord stored)
    {
        var plan = stored.State is null ? new() : ToPlan(stored, stored.State);
        var running = stored.RunningRetry;
        var hasSucceeded = running is { IsBackfill: true } or { IsOwed: true }
            ? FindResult(stored, running) is { HasSucceeded: true }
            : IsRetried(running?.Attempt.ScheduledTime);
        var succeededBackfill = hasSucceeded && running is { IsBackfill: true } ? running.Id : 0;
        return plan with
        {
            Control = stored.Control,
            KeyRequest = stored.KeyRequest,
            ServedRetry = stored.ServedRetry,
            ServedBackfill = Math.Max(stored.ServedBackfill, succeededBackfill),
            ServedDismissal = stored.ServedDismissal,
            RunningRetry = hasSucceeded ? null : running,
            Current = IsRetried(plan.Current?.Time) ? null : plan.Current,
            Backlog = stored.Backlog == Backlog.None ? null : stored.Backlog,
            UnfinishedChanges = null,
            CanceledVersions = stored.CanceledVersions,
        };

        // The history may show the success of a retry whose state was not written.
        bool IsRetried(DateTimeOffset? time) =>
            stored.Runs.LastOrDefault(run => run.ScheduledTime == time) is { HasSucceeded: true, IsRetry: true };
    }

    private static SavedPlan ToPlan(JobRecord record, JobState state)
    {
        var plan = state.Plan ?? new();
        // A periodic job that another leader skipped may be able to run on this node.
        var isSkipped =
            record.IsSkipped && state.Schedule.StartsWith(JobSchedule.PeriodPrefix, StringComparison.Ordinal);
        return plan with
        {
            Scheduled = isSkipped ? null : plan.Scheduled,
            DueSince = GetDueSince(state with { LastRuns = record.Runs }),
            Schedule = state.Schedule,
            StartedRequest = state.RunRequest,
        };
    }
}
