using AspireElection.Migrations;
using AspireElection.Partitions;

namespace AspireElection.Jobs;

/// <summary>Fills in the <see cref="WorkFacts"/> that any reader of the store has.</summary>
internal static class StoredFacts
{
    /// <param name="state">The stored state of a job or service that is not partitioned.</param>
    /// <param name="leader">The current leader, or null.</param>
    /// <param name="now">A time at which the state was current.</param>
    public static WorkFacts Of(JobState state, Leader? leader, DateTimeOffset now)
    {
        var kind = KindOf(state);
        var lease = new LeaseFacts
        {
            Waiting = kind == WorkKind.Service ? FindServiceWait(state, leader, now) : null,
            Outcomes = state.View.Outcomes,
            Expectation = state.View.Deadline is { } deadline ? new(deadline, now, leader?.Term) : null,
            LastSuccess = state.LastSuccess,
        };
        return new(state.Job, kind, [lease]) { IsSuspended = state.IsSuspended };
    }

    /// <summary>The map shows which partitions have failed. Only their owners know more.</summary>
    /// <param name="map">The stored map.</param>
    /// <param name="isService">Whether the work is a service. The map does not have a job's schedule.</param>
    public static WorkFacts Of(PartitionMap map, bool isService)
    {
        var failed = map.Partitions.Where(partition => partition.Status == PartitionStatus.Failed)
            .Select(partition => new LeaseFacts { Key = partition.Key, Outcomes = new() { IsDown = true } });
        return new(map.Service, isService ? WorkKind.Service : WorkKind.ScheduledJob, [.. failed])
        {
            IsSuspended = map.IsPaused,
            Placement = new() { PlanProblems = map.Problems, HasKeyError = map.HasKeyError },
        };
    }

    /// <summary>Returns the deadlines of the partitions that have no owner to report them as overdue.</summary>
    public static WorkFacts OfUnowned(PartitionMap map, OutstandingRuns runs, DateTimeOffset now)
    {
        var leases =
            from partition in map.Partitions
            let deadline = runs.Partitions.GetValueOrDefault(partition.Key)?.Deadline?.NotBefore(map.ResumedAt)
            where deadline is not null
            select new LeaseFacts { Key = partition.Key, Expectation = new(deadline, now, Term: null) };
        return new(map.Service, WorkKind.ScheduledJob, [.. leases])
        {
            IsSuspended = map.IsPaused || map.IsDisabled,
            Placement = new(),
        };
    }

    private static WorkKind KindOf(JobState state)
    {
        if (state.Job == MigrationJob.JobName)
            return WorkKind.Migrations;

        if (state.Schedule == JobState.ServiceSchedule)
            return WorkKind.Service;

        return state.Schedule == JobSchedule.Manual.ToString() ? WorkKind.ManualJob : WorkKind.ScheduledJob;
    }

    /// <summary>Returns for how long a service that the leader has should have been running, or null.</summary>
    private static Delay? FindServiceWait(JobState state, Leader? leader, DateTimeOffset now)
    {
        if (leader is null)
            return null;

        // The catalog's time approximates the start of the term, because Leader.Since has another clock.
        if (state.View.Listed is not { At: { } listedAt } listed || listed.Term != leader.Term)
            return null;

        var hasStarted = state.LastTerm >= leader.Term;
        var hasEnded = hasStarted && state.Status != LeaderJobStatus.Running;
        var last = hasEnded ? PastRun.LastAttemptOf(state.LastRuns) : null;
        var isRestartExpected = hasEnded && (last?.Outcome == PastRun.Stopped || state.NextRun is not null);
        if (hasStarted && !isRestartExpected)
            return null;

        DateTimeOffset?[] since = [listedAt, last?.Ended, state.NextRun, state.View.ResumedAt];
        return new(now - since.Max()!.Value, Cause: null, IsInStore: true);
    }
}
