namespace AspireElection.Jobs;

/// <summary>
/// Decides whether a job or service runs as it should, by comparing what should execute with what does. It has no I/O,
/// clock or lock. The health checks, the metrics, the log, the election page and Aspire only present its result.
/// </summary>
internal static class WorkHealth
{
    private static readonly TimeSpan MaxWaitToStart = TimeSpan.FromMinutes(1);

    /// <summary>Code that honors its token has ended this long after its time limit or the drain limit.</summary>
    private static readonly TimeSpan MaxTimeAfterLimit = TimeSpan.FromSeconds(5);

    /// <summary>A cancel has no configured limit, so it leaves time to clean up.</summary>
    private static readonly TimeSpan MaxTimeAfterCancel = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RecoveryMargin = TimeSpan.FromSeconds(5);

    public static JobStanding Assess(WorkFacts work)
    {
        // Suspended work should not execute, so it can only have the problem of still doing so.
        var unpaused = work.Leases.Where(lease => !lease.IsPaused).ToList();
        var expected = work.IsSuspended ? [] : unpaused;
        var failed = expected.Where(lease => HasFailed(work, lease.Outcomes)).ToList();
        var blocked = expected.Where(lease => IsBlocked(work, lease)).ToList();
        var hung = work.Leases.Where(lease => FindIgnoredSignal(lease.Signals) is not null).ToList();
        var unrecorded = work.Leases.Where(lease => lease.WriteError is not null).ToList();
        var late = expected.Where(lease => GetOverdue(work, lease) > TimeSpan.Zero).ToList();
        var overdue = late.Select(lease => GetOverdue(work, lease)).DefaultIfEmpty().Max();
        WorkProblem?[] problems =
        [
            hung.Count > 0 ? ProblemText.Hung(work, hung, FindIgnoredSignal(hung[0].Signals)!.Value) : null,
            work.Missing?.Duration > WorkDefinition.RolloutTime ? ProblemText.Missing(work) : null,
            blocked.Count > 0 ? ProblemText.Blocked(work, blocked) : null,
            failed.Count > 0 ? ProblemText.Failed(work, failed) : null,
            unrecorded.Count > 0 ? ProblemText.Unrecorded(work, unrecorded) : null,
            late.Count > 0 ? ProblemText.Overdue(work, late, overdue, namesError: failed.Count == 0) : null,
            work.Placement is { } placement ? ProblemText.Unplaced(work, placement) : null,
            expected.Any(lease => lease.LacksDeclaration) ? ProblemText.Undeclared(work) : null,
        ];
        var isJob = work.Kind is WorkKind.ScheduledJob or WorkKind.ManualJob;
        return new(work.Name, [.. problems.OfType<WorkProblem>()])
        {
            IsPartitioned = work.Placement is not null,
            LastSuccess = unpaused.Min(lease => lease.LastSuccess),
            Overdue = isJob && !work.IsStateUnknown ? overdue : null,
            OverduePartitions = isJob && work.Placement is not null ? late.Count : null,
            Unfinished = isJob && !work.IsStateUnknown ? work.Leases.Sum(lease => lease.Unfinished) : null,
            OwnKeys = OwnKeysOf(work.Leases),
            OwnKeysWithProblem = OwnKeysOf([.. failed, .. blocked, .. unrecorded, .. late]),
        };
    }

    /// <summary>Whether failures have become a pattern. That stays true during the next attempt.</summary>
    public static bool KeepsFailing(Outcomes outcomes)
    {
        if (outcomes.StoredVerdict is { } verdict)
            return verdict;

        // A service has recovered when an instance clearly outlasts those that failed.
        if (outcomes.EarlyFailures.Count >= BackoffState.FailuresToReport)
            return outcomes.Uptime < (outcomes.EarlyFailures.Max() * 2) + RecoveryMargin;

        // The failures of an upgraded record do not include its crashes.
        var failures = Math.Max(outcomes.Failures, outcomes.Crashes);
        var isPersistent = failures >= BackoffState.FailuresToReport || outcomes.IsExhausted;
        return isPersistent && !outcomes.AreTolerated;
    }

    /// <summary>Whether a partition has failed. A single failure counts, because another node may do better.</summary>
    public static bool HasPartitionFailed(Outcomes outcomes) => outcomes.IsDown || KeepsFailing(outcomes);

    private static IEnumerable<string?> OwnKeysOf(IEnumerable<LeaseFacts> leases) =>
        leases.Where(lease => lease.IsOwn).Select(lease => lease.Key);

    /// <summary>Only the leader's jobs get a few attempts before their failure is a problem.</summary>
    private static bool HasFailed(WorkFacts work, Outcomes outcomes)
    {
        var isLeaderJob = work is { Placement: null, Kind: WorkKind.ScheduledJob or WorkKind.ManualJob };
        return isLeaderJob ? KeepsFailing(outcomes) : HasPartitionFailed(outcomes);
    }

    /// <summary>A service that fails is already reported for that, and one that the leader lacks as missing.</summary>
    private static bool IsBlocked(WorkFacts work, LeaseFacts lease)
    {
        var isFailingService = work.Kind == WorkKind.Service && HasFailed(work, lease.Outcomes);
        return lease.Waiting?.Duration > MaxWaitToStart && !isFailingService && work.Missing is null;
    }

    private static StopSignal? FindIgnoredSignal(StopSignals signals)
    {
        if (signals.TimeLimit > MaxTimeAfterLimit)
            return StopSignal.TimeLimit;

        if (signals.DrainLimit > MaxTimeAfterLimit)
            return StopSignal.DrainLimit;

        return signals.Cancel > MaxTimeAfterCancel ? StopSignal.Cancel : null;
    }

    private static TimeSpan GetOverdue(WorkFacts work, LeaseFacts lease)
    {
        if (work.Kind != WorkKind.ScheduledJob)
            return TimeSpan.Zero;

        // During a rollout, nothing is expected of a job that the leader lacks.
        if (work.Missing is { } missing)
            return missing.Duration - WorkDefinition.RolloutTime;

        return lease.Expectation is { } expected ? expected.Deadline.GetOverdue(expected.Now, expected.Term) : default;
    }
}

internal enum StopSignal
{
    TimeLimit,
    DrainLimit,
    Cancel,
}
