namespace AspireElection.Jobs;

/// <summary>Reads a job's record, and repairs what a crash, a lost write or an earlier release has left.</summary>
internal static class RecordReader
{
    /// <param name="entries">The ledger's entries below <see cref="JobState.KeyPrefix"/>.</param>
    /// <param name="job">The job's name.</param>
    public static JobRecord Read(IReadOnlyDictionary<string, string> entries, string job)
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
            .. JobRecord.ParseVersions(entries.GetValueOrDefault(key + JobRecord.VersionsSuffix)),
            .. runs.Where(run => run.HasSucceeded).Select(run => run.Version),
            state?.DoneVersion,
        ];
        return new JobRecord(state, runs, JobRecord.Recent(versions.OfType<string>()))
        {
            Control = JobControlRecord.From(entries, job),
            KeyRequest = Math.Max(
                state?.Plan?.KeyRequest ?? 0,
                JobCommands.ParseId(entries.GetValueOrDefault(key + JobRecord.KeyRequestSuffix)) ?? 0),
        };
    }

    /// <summary>Closes a run that the previous term left open, and converts the record for the rules.</summary>
    public static (JobRecord Record, JobHistory History) Recover(this JobRecord stored, WorkDefinition work)
    {
        var (record, version) = (stored, work.Schedule?.Version);
        var state = stored.State ?? work.InitialState;
        var isHidden = stored.State is not null && IsSuccessHidden(stored, state, version);
        var hasCrashed = !isHidden && state.Status == LeaderJobStatus.Running;
        if (isHidden)
        {
            var duration = TimeSpan.FromMilliseconds(stored.Runs[^1].DurationMs ?? 0);
            state = state.WithFinishedRun(duration) with { DoneVersion = stored.Runs[^1].Version, LastError = null };
        }
        else if (hasCrashed)
        {
            if (state is { LastRun: { } started, LastNode: { } node })
                record = stored.WithRun(
                    new() { Started = started, Node = node, Term = state.LastTerm, Outcome = PastRun.Interrupted });
            state = state.AsInterrupted();
        }

        // A rollback returns to a version that has succeeded, whatever became of the later one.
        if (version is not null && stored.Versions.Contains(version))
            state = state with { Status = LeaderJobStatus.Done, DoneVersion = state.DoneVersion ?? version };
        var plan = stored.State is null ? new() { Control = stored.Control } : ToPlan(stored, stored.State);
        plan = plan with { KeyRequest = stored.KeyRequest, Unfinished = isHidden ? null : plan.Unfinished };
        var history = new JobHistory(plan, state.LastRun, hasCrashed, state.Interrupted > 0, stored.Versions);
        return (record with { State = state }, history);
    }

    /// <summary>
    /// Returns since when a success is missing, or null. Earlier releases record that only in their runs, and the runs
    /// also show a success if the write of its state was lost.
    /// </summary>
    public static DateTimeOffset? GetDueSince(JobState state)
    {
        var unsuccessful = state.LastRuns.Reverse().TakeWhile(run => !run.HasSucceeded);
        var since = state.Plan is { } plan ? plan.DueSince
            : state.Status is LeaderJobStatus.Failed or LeaderJobStatus.Running
                ? JobState.NullIfImplausible(unsuccessful.LastOrDefault()?.Started) ?? state.LastRun
            : null;
        var isHidden = state.Status == LeaderJobStatus.Running &&
            state.LastRuns is [.., { HasSucceeded: true } last] && last.Started == state.LastRun;
        return isHidden ? null : since;
    }

    /// <summary>
    /// Whether the runs show a success that the state lacks, because its write failed or, in an earlier release, was
    /// overtaken by an abandoned one.
    /// </summary>
    private static bool IsSuccessHidden(JobRecord record, JobState state, string? version) =>
        record.Runs is [.., { HasSucceeded: true } last] && last.Term == state.LastTerm &&
        ((state.Status == LeaderJobStatus.Running && last.Started == state.LastRun) ||
            (version is not null && last.Version == version && state.DoneVersion != version &&
                last.Started >= state.LastRun));

    private static SavedPlan ToPlan(JobRecord record, JobState state)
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
        var isSkipped =
            record.IsSkipped && state.Schedule.StartsWith(JobSchedule.PeriodPrefix, StringComparison.Ordinal);
        return plan with
        {
            Scheduled = isSkipped ? null : plan.Scheduled,
            DueSince = GetDueSince(state with { LastRuns = record.Runs }),
            Schedule = state.Schedule,
            Control = record.Control,
            StartedRequest = state.RunRequest,
        };
    }
}
