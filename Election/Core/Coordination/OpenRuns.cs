namespace AspireElection.Jobs;

/// <summary>What a caller knows about a job, or about one of its partitions.</summary>
/// <param name="State">The stored state, or null if there is none.</param>
/// <param name="Commands">The stored commands that apply to it.</param>
internal sealed record ObservedJob(JobState? State, Commands Commands)
{
    public RunPosition Position => State?.Position ?? RunPosition.None;

    /// <summary>Whether the node that recorded the last start is known to lead or own it still.</summary>
    public bool IsAttended { get; init; }
}

/// <summary>Finds in the stored states what a cancel or a retry would affect. It has no I/O, clock or lock.</summary>
internal static class OpenRuns
{
    /// <summary>Returns the <see cref="RunIds"/> of all that is open or, if nothing is, of the failures.</summary>
    public static List<string> FindCancelable(IReadOnlyList<ObservedJob> jobs, DateTimeOffset now)
    {
        var open = jobs.SelectMany(job => FindOpen(job, now)).ToList();
        // A retry that seems to have nothing to run may still find something.
        var retries = jobs.Take(1).SelectMany(job => job.Commands.Retries?.Requests ?? []);
        if (open.Count > 0)
            return [.. open.Union(retries.Select(retry => RunIds.OfRetry(retry.Id)))];

        var failed = jobs.Where(job => job.Position.HasFailure);
        return [.. failed.Select(job => RunIds.OfReport(job.Position.Current?.Id)).Distinct()];
    }

    /// <summary>Whether a request waits that has neither started nor been canceled.</summary>
    public static bool HasWaitingRequest(ObservedJob job) =>
        FindWaitingRequest(job) is { } request && job.Commands.Cancel?.Covers(request) != true;

    /// <summary>Whether an occurrence is listed as unfinished, or may be when its job next records its runs.</summary>
    /// <param name="job">The job or partition.</param>
    /// <param name="schedule">The job's cron schedule, or null if the caller's build lacks it.</param>
    /// <param name="time">The occurrence.</param>
    /// <param name="now">The current time.</param>
    public static bool MayBeUnfinished(ObservedJob job, JobSchedule? schedule, DateTimeOffset time, DateTimeOffset now)
    {
        if (job.State?.UnfinishedRuns.Any(run => run.ScheduledTime == time) == true)
            return true;

        if (job.Position.Current is { IsScheduled: true } current && current.Time == time)
            return !job.IsAttended || job.State!.Status != LeaderJobStatus.Running;

        if (!(job.Position.Scheduled <= time) || CameDueInPause(job, time))
            return false;

        var isPastWindow = now - time > schedule?.StartWindow && !job.Commands.IsPaused;
        var isClosed = schedule?.NextAfter(time) <= now || isPastWindow;
        return schedule is null || (isClosed && schedule.HasOccurrenceAt(time));
    }

    /// <summary>Whether a job or partition may still run a retry that is stored.</summary>
    public static bool Awaits(ObservedJob job, RunRequest retry, DateTimeOffset now) =>
        retry.Id > job.Position.Retry && MayBeUnfinished(job with { IsAttended = false }, null, retry.At!.Value, now);

    private static IEnumerable<string> FindOpen(ObservedJob job, DateTimeOffset now)
    {
        var position = job.Position;
        if (position.IsCurrentOpen)
            yield return position.Current!.Id;

        if (position.RunningRetry is { } running)
            yield return RunIds.OfRetry(running);

        var isEnabled = job.State?.Status != LeaderJobStatus.Disabled;
        if (isEnabled && position.Scheduled is { } due && due <= now && !CameDueInPause(job, due))
        {
            yield return RunIds.OfDueTime(due);
            // The job may start its latest occurrence before it reads the command.
            if (JobSchedule.ParseCron(job.State!.Schedule) is { } schedule)
                yield return RunIds.OfDueTime(schedule.LatestDue(due, now));
        }

        if (FindWaitingRequest(job) is { } request)
            yield return request;

        if (job.Commands.KeyRequest is { } own && own.Id > position.KeyRequest)
            yield return RunIds.OfKeyRequest(own.Id);

        foreach (var retry in job.Commands.Retries?.Requests.Where(retry => Awaits(job, retry, now)) ?? [])
            yield return RunIds.OfRetry(retry.Id);
    }

    private static string? FindWaitingRequest(ObservedJob job) =>
        job.Commands.RequestApplies && job.Commands.Request > job.Position.Request
            ? RunIds.OfRequest(job.Commands.Request)
            : null;

    private static bool CameDueInPause(ObservedJob job, DateTimeOffset time) =>
        job.Commands.Pause is { IsPaused: true } pause && time > pause.At;
}
