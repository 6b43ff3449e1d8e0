namespace AspireElection.Jobs;

/// <summary>
/// A job, or one of its partitions, as any node finds it in the store. Commands, waits and pages query it instead of
/// interpreting stored fields. It has no I/O, clock or lock, and is checked together with <see cref="JobRules"/>.
/// </summary>
/// <remarks>This file has what is open and what can be retried.</remarks>
/// <param name="Record">The stored record.</param>
/// <param name="Commands">The stored commands that apply to it.</param>
internal sealed partial record ObservedJob(JobRecord Record, Commands Commands)
{
    /// <summary>Whether the node that recorded the last start is known to lead or own it still.</summary>
    public bool IsAttended { get; init; }

    /// <summary>The version of a run-once job in the leader's build, or null.</summary>
    public string? LeaderVersion { get; init; }

    /// <summary>Whether an attempt has started and has no result. The retry of an earlier occurrence is none.</summary>
    public bool IsRunning => Record.State?.Status == LeaderJobStatus.Running;

    /// <summary>A leader that lacks the job records no resume, so the later command decides.</summary>
    public bool IsPaused => PauseCommand.Later(Record.Control.Pause, Commands.Pause) is { IsPaused: true };

    /// <summary>Whether the plan has paused the partition's key. Its owner may not have applied that yet.</summary>
    public bool IsKeyPaused => Commands.Listing?.IsPaused == true;

    /// <summary>Whether the record shows an occurrence that has been due.</summary>
    public bool HasRecordedOccurrence =>
        Plan.LastDone is not null || Plan.Current is { IsScheduled: true } || !Record.Backlog.IsEmpty;

    /// <summary>Whether a request waits that has neither started nor been canceled.</summary>
    public bool HasWaitingRequest => WaitingRequest is { } request && Commands.Cancel?.Covers(request) != true;

    public IEnumerable<RunRequest> WaitingBackfills =>
        Commands.Backfills?.ListAfter(Record.ServedBackfill, Commands.Key) ?? [];

    public IEnumerable<RunRequest> WaitingDismissals =>
        Commands.Dismissals?.ListAfter(Record.ServedDismissal, Commands.Key) ?? [];

    /// <inheritdoc cref="JobPlan.FirstListedAt"/>
    public DateTimeOffset? FirstListedAt => Plan.FirstListedAt;

    private SavedPlan Plan { get; } = Record.State?.Plan ?? new SavedPlan();

    /// <summary>The latest run as the rules would load it, unless it is done.</summary>
    private JobRun? Current => Plan.Current is { } run
        ? PlanConverter.Load(run, Plan, IsRunning, wasInterrupted: Record.State!.Interrupted > 0)
        : null;

    /// <summary>Whether the latest run is running, or starts again without a command.</summary>
    private bool IsCurrentOpen => Current switch
    {
        { IsOpen: true } => true,
        // A run-once job is attempted in each term until its version is among those that have succeeded.
        { ReopensInNextTerm: true } run => !Record.Versions.Contains(run.Version),
        _ => false,
    };

    /// <summary>Whether the job has failed or lacks a success, which its health may report.</summary>
    private bool HasFailure => IsDown || Plan.FailedRuns > 0 || LacksSuccess || IsDelayedByCrashes;

    private bool LacksSuccess => Plan.DueSince is not null;

    private bool IsDelayedByCrashes => Plan.HeldUntil is not null;

    private long StartedRequest => Record.State?.RunRequest ?? 0;

    /// <summary>The last run request that has started or needs no run.</summary>
    private long ServedRequest => Math.Max(StartedRequest, Record.Control.RunRequest);

    private string? WaitingRequest =>
        Commands.RequestApplies && Commands.Request > ServedRequest ? RunIds.OfRequest(Commands.Request) : null;

    /// <summary>Returns what the store had when a state was read.</summary>
    public static ObservedJob Of(JobState? state, Commands commands) =>
        new(state?.View.Record ?? JobRecord.None, commands)
        {
            LeaderVersion = state?.View.Listed?.Jobs.GetValueOrDefault(state.Job),
        };

    /// <summary>Whether to offer a cancel: the job has a run in progress or planned, or a failure.</summary>
    public static bool OffersCancel(JobState state)
    {
        if (state.Schedule == JobState.ServiceSchedule)
            return false;

        var job = Of(state, default);
        if (job.IsCurrentOpen || job.Record.RunningRetry is not null || !job.Record.Backlog.Owed.IsEmpty)
            return true;

        var isEnabled = !state.View.IsDisabled && state.Status != LeaderJobStatus.Removed;
        if (!isEnabled)
            return false;

        return job.HasFailure || job.FindQueuedVersion() is not null;
    }

    /// <summary>Returns the <see cref="RunIds"/> of all that is open or, if nothing is, of the failures.</summary>
    public static List<string> FindCancelable(IReadOnlyList<ObservedJob> jobs, DateTimeOffset now)
    {
        var open = jobs.SelectMany(job => job.FindOpen(now)).ToList();
        // A retry that seems to have nothing to run may still find something.
        var retries = jobs.Take(1).SelectMany(job => job.Commands.Retries?.Requests ?? []);
        if (open.Count > 0)
            return [.. open.Union(retries.Select(RunIds.OfRetry))];

        var failed = jobs.Where(job => job.HasFailure);
        return [.. failed.Select(job => RunIds.OfReport(job.Current?.Id)).Distinct()];
    }

    /// <summary>Whether an occurrence is listed as unfinished, or may be when its job next records its runs.</summary>
    /// <param name="schedule">The job's cron schedule, or null if the caller's build lacks it.</param>
    /// <param name="time">The occurrence.</param>
    /// <param name="now">The current time.</param>
    public bool CanRetry(JobSchedule? schedule, DateTimeOffset time, DateTimeOffset now)
    {
        if (!KeyTimes.Contains(time))
            return false;

        if (ListRetryable(new(time, time)).Any())
            return true;

        if (Current is { Cause: RunCause.Schedule } current && current.Time == time)
            return !IsAttended || !IsRunning;

        // An owed occurrence runs by itself.
        var isUnrecorded = Plan.Scheduled <= time && !(Record.Backlog.OwedSince < time);
        if (!isUnrecorded || CameDueInPause(time))
            return false;

        // Without the schedule, the time cannot be ruled out. The job ignores a retry that has nothing to run.
        if (schedule is null)
            return true;

        return schedule.HasOccurrenceAt(time) && WillBeClosed(schedule, time, now);
    }

    public bool Matches(RunFilter filter) => filter.Key is null || Commands.Key == filter.Key;

    /// <summary>Whether an occurrence is running, or starts again without a command.</summary>
    public bool IsAttempting(DateTimeOffset time) => !IsRemoved && IsCurrentOpen && Current!.Time == time;

    /// <summary>Returns the cron occurrence that a run request would serve, or null if it would add a run.</summary>
    public DateTimeOffset? FindUnfinishedOccurrence(DateTimeOffset now)
    {
        if (Record.State is not { HasCronSchedule: true } state)
            return null;

        // Occurrences that came due while the job was disabled are discarded.
        var wasDisabled = Commands.Disabling is { IsPaused: false } enabling && Plan.Scheduled < enabling.At;
        if (Plan.Scheduled is { } due && due <= now && !wasDisabled)
            return JobSchedule.ParseCron(state.Schedule)?.LatestDue(due, now) ?? due;

        return Current is { Cause: RunCause.Schedule } current ? current.Time : null;
    }

    /// <summary>Returns the last occurrence of the previous schedule, unless the edited one has been due.</summary>
    public DateTimeOffset? FindLastDueBeforeEdit(DateTimeOffset now) =>
        Plan.Edit is { } edit && edit.IsInEffectAt(now) ? edit.LastDue : null;

    /// <summary>Whether the job or partition may still run a retry that is stored.</summary>
    public bool Awaits(RunRequest retry, DateTimeOffset now)
    {
        var isForThisLease = retry.Keys is null || retry.AppliesTo(Commands.Key, existed: false);
        if (retry.Id <= Record.ServedRetry || !isForThisLease)
            return false;

        if (retry.Through is { } through)
            return ListRetryable(new(retry.At!.Value, through)).Any();

        // An attempt in progress may still fail, so it is treated as if its node were gone.
        var unattended = this with { IsAttended = false };
        return unattended.CanRetry(schedule: null, retry.At!.Value, now);
    }

    /// <summary>Whether the rules close a due occurrence instead of starting it.</summary>
    private bool WillBeClosed(JobSchedule schedule, DateTimeOffset time, DateTimeOffset now)
    {
        var isReplaced = schedule.NextAfter(time) <= now;
        var isPastWindow = now - time > schedule.StartWindow && !Commands.IsPaused && !Record.Control.IsKeyPaused;
        var wasPaused = Commands.Pause is { IsPaused: false } resume && time > resume.Previous?.At && time < resume.At;
        return isReplaced || isPastWindow || wasPaused;
    }

    private IEnumerable<string> FindOpen(DateTimeOffset now)
    {
        if (FindQueuedVersion() is { } queued)
            yield return RunIds.OfQueuedVersion(queued, StartedRequest);

        if (IsCurrentOpen)
            yield return Current!.Id;

        if (Record.RunningRetry is { } running)
            yield return running.RunId;

        var mayOwe = Record.Backlog.OwedSince is not null && (IsCurrentOpen || Plan.Scheduled <= now);
        if (mayOwe || !Record.Backlog.Owed.IsEmpty)
            yield return RunIds.OfOwed(Commands.Key);

        if (Plan.Scheduled is { } due && IsDue(due, now))
        {
            yield return RunIds.OfDueTime(due);
            // The job may start its latest occurrence before it reads the command.
            if (JobSchedule.ParseCron(Record.State!.Schedule) is { } schedule)
                yield return RunIds.OfDueTime(schedule.LatestDue(due, now));
        }

        if (WaitingRequest is { } request)
            yield return request;

        if (Commands.KeyRequest is { } own && own.Id > Record.KeyRequest)
            yield return RunIds.OfKeyRequest(own.Id);

        foreach (var retry in Commands.Retries?.Requests.Where(retry => Awaits(retry, now)) ?? [])
            yield return RunIds.OfRetry(retry);

        foreach (var backfill in WaitingBackfills)
            yield return RunIds.OfRetry(backfill);
    }

    /// <summary>Returns the version of a run-once job that will run, and for which no run is recorded yet.</summary>
    private string? FindQueuedVersion()
    {
        if (LeaderVersion is not { } version || version == Current?.Version)
            return null;

        var isSettled = Record.Versions.Contains(version) || CanceledVersion.Contains(Record.CanceledVersions, version);
        return isSettled ? null : version;
    }

    private bool IsDue(DateTimeOffset time, DateTimeOffset now) =>
        time <= now && !Record.Control.IsDisabled && (!CameDueInPause(time) || Record.Backlog.OwedSince is not null);

    private bool CameDueInPause(DateTimeOffset time) =>
        (Commands.Pause is { IsPaused: true } pause && time > pause.At) ||
        (Record.Control.IsKeyPaused && time > Record.Control.SuspendedAt);
}
