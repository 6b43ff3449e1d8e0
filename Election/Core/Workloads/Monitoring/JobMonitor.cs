using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Whether a job has succeeded when it should have.</summary>
/// <param name="Job">The job's name.</param>
/// <param name="LastSuccess">The last success. For a partitioned job, the oldest of this node's partitions.</param>
/// <param name="Overdue">See <see cref="JobDeadline.GetOverdue"/>. For a partitioned job, the longest.</param>
/// <param name="OverduePartitions">How many of this node's partitions are overdue. Null for a leader's job.</param>
internal sealed record JobStanding(string Job, DateTimeOffset? LastSuccess, TimeSpan Overdue, int? OverduePartitions);

/// <summary>
/// Provides the standing of all jobs to the metrics and the health check, on every node. It reads the store only on
/// demand, and keeps evaluating the last states while the store is unavailable.
/// </summary>
internal sealed class JobMonitor(Candidate candidate, WorkContext context)
{
    /// <summary>How long after the start of a read its callers may still wait for it.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private readonly DateTimeOffset _startedAt = context.Clock.GetUtcNow();
    private readonly Lock _gate = new();
    private Task _reading = Task.CompletedTask;
    private (long Timestamp, DateTimeOffset Time, Inputs Inputs)? _attempt;
    private volatile Reading? _last;

    private Workload Workload => candidate.Work.Workload;

    private IEnumerable<WorkSlot> Slots => Workload.Leader?.Slots.Where(w => w.Definition is JobDefinition) ?? [];

    private long? CurrentTerm => candidate.Work.LeaderTerm;

    /// <summary>
    /// Reads the states unless they are younger than half a lease duration, and this node has seen no change since. It
    /// never fails, and completes immediately during an outage. Its callers bound the rate of reads.
    /// </summary>
    public Task RefreshAsync()
    {
        if (!Slots.Any() || candidate.Lifetime.Stopping.IsCancellationRequested)
            return Task.CompletedTask;
        var (clock, maxAge) = (context.Main.Clock, context.Main.Times.LeaseDuration / 2);
        var inputs = new Inputs(CurrentTerm, Slots.Sum(w => (long)w.RecordedRuns), context.Commands.Changed);
        lock (_gate)
        {
            var now = context.Clock.GetUtcNow();
            var isFresh = _attempt is var (timestamp, time, known) && known == inputs &&
                clock.GetElapsedTime(timestamp) < maxAge && (now - time).Duration() < maxAge;
            if (!isFresh && _reading.IsCompleted)
            {
                _attempt = (clock.GetTimestamp(), now, inputs);
                _reading = DetachedTask.Start(() => context.Main.Threads.Start(() => ReadAsync(now)));
            }

            var isLate = context.Main.Health.Error is not null ||
                clock.GetElapsedTime(_attempt!.Value.Timestamp) >= MaxWait;
            return isLate ? Task.CompletedTask : _reading;
        }
    }

    /// <summary>Omits the leader's jobs until their states have been read.</summary>
    public IEnumerable<JobStanding> GetStandings() => GetLeaderJobs().Concat(GetPartitionedJobs());

    private async Task ReadAsync(DateTimeOffset startedAt)
    {
        using var untraced = Untraced.Start("monitor");
        using var limit = new CancellationTokenSource(RequestTimeout.Max, context.Main.Clock);
        try
        {
            var states = await candidate.GetJobsAsync(limit.Token).AbandonOn(limit.Token);
            _last = new(states.ToDictionary(state => state.Job), startedAt);
        }
        catch (Exception)
        {
            // The candidate reports an outage. No success can be recorded during it, so the last states remain true.
            _last = _last is { } last ? last with { At = null } : null;
        }
    }

    private IEnumerable<JobStanding> GetLeaderJobs()
    {
        if (_last is not var (states, readAt))
            yield break;
        // A job may have succeeded since the read, so the states say nothing about a later time while a node leads.
        var term = CurrentTerm;
        var now = term is not null && readAt is { } at && context.Main.Health.Error is null
            ? at
            : context.Clock.GetUtcNow();
        foreach (var job in Slots.Select(slot => (JobDefinition)slot.Definition))
        {
            if (!states.TryGetValue(job.Name, out var state))
                continue;
            var deadline = job.Override.IsDisabled || state.IsPaused ? null
                : state.IsInitial ? job.GetFirstDeadline(_startedAt)
                : state.Deadline;
            if (job.Override.GracePeriod is { } grace && deadline is not null)
                deadline = deadline with { GracePeriod = grace };
            yield return new(job.Name, state.LastSuccess, deadline?.GetOverdue(now, term) ?? default, null);
        }
    }

    /// <summary>Each owner knows its partitions, and reading all of them would take a request for each.</summary>
    private IEnumerable<JobStanding> GetPartitionedJobs()
    {
        var now = context.Clock.GetUtcNow();
        foreach (var node in (Workload.Partitions?.Nodes ?? []).Where(n => n.Service.Definition.Work is JobDefinition))
        {
            var states = node.Local.GetJobStates();
            var isSuspended = node.Service.IsPaused || node.Service.Definition.Work.Override.IsDisabled;
            var overdue = states.ConvertAll(
                known => isSuspended ? default : known.State.Deadline?.GetOverdue(now, known.Term) ?? default);
            yield return new(
                node.Service.Name,
                states.Min(known => known.State.LastSuccess),
                overdue.DefaultIfEmpty().Max(),
                overdue.Count(time => time > TimeSpan.Zero));
        }
    }

    /// <summary>What this node knows without a request. If it changes, so do the stored states.</summary>
    private readonly record struct Inputs(long? Term, long RecordedRuns, CancellationToken Commands);

    /// <param name="States">The states by job.</param>
    /// <param name="At">When they were read, or null if a later read has failed.</param>
    private sealed record Reading(Dictionary<string, JobState> States, DateTimeOffset? At);
}
