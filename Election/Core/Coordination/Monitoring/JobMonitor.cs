using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>One read of an election's work.</summary>
/// <param name="Stored">What was read.</param>
/// <param name="Term">The leader's term before the read, or null.</param>
/// <param name="At">When the read started, by the clock of the jobs.</param>
/// <param name="Timestamp">That clock's timestamp.</param>
internal sealed record WorkReading(StoredWork Stored, long? Term, DateTimeOffset At, long Timestamp)
{
    private readonly Dictionary<string, JobState> _states = Stored.Jobs.ToDictionary(state => state.Job);

    /// <summary>Whether a later read has failed.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>The catalog of that term's leader, or null.</summary>
    public JobCatalog? Catalog => Stored.Catalog?.Term == Term ? Stored.Catalog : null;

    public JobState? Find(string job) => _states.GetValueOrDefault(job);
}

/// <summary>
/// Keeps the stored job states for <see cref="WorkHealth"/>, on every node. It reads the store only on demand, and
/// keeps the last states while the store is unavailable.
/// </summary>
internal sealed class JobMonitor(
    Candidate candidate, WorkloadController controller, WorkContext context, MissingWork missing)
{
    /// <summary>How long after the start of a read its callers may still wait for it.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private readonly NodeFacts _facts = new(candidate, controller, context, missing);
    private readonly Lock _gate = new();
    private Task _reading = Task.CompletedTask;
    private (long Timestamp, DateTimeOffset Time, Inputs Inputs)? _attempt;
    private volatile WorkReading? _last;

    public WorkReading? Last => _last;

    public MissingWork Missing => missing;

    private Workload Workload => controller.Workload;

    private IReadOnlyList<WorkSlot> Slots => Workload.Leader?.Slots ?? [];

    private long? CurrentTerm => controller.LeaderTerm;

    /// <summary>
    /// Reads the states unless they are younger than half a lease duration, and this node has seen no change since. It
    /// never fails, and completes immediately during an outage. Its callers bound the rate of reads.
    /// </summary>
    public Task RefreshAsync()
    {
        if (Slots.Count == 0 || candidate.Core.Stopping.IsCancellationRequested)
            return Task.CompletedTask;

        var clock = context.Main.Clock;
        var inputs = new Inputs(CurrentTerm, Slots.Sum(w => (long)w.RecordedRuns), context.Commands.Changed);
        lock (_gate)
        {
            var now = context.Clock.GetUtcNow();
            if (!IsLastReadFresh(inputs, now) && _reading.IsCompleted)
            {
                _attempt = (clock.GetTimestamp(), now, inputs);
                _reading = DetachedTask.Start(() => context.Main.Threads.Start(() => ReadAsync(now)));
            }

            var isLate = context.Main.Health.Error is not null ||
                clock.GetElapsedTime(_attempt!.Value.Timestamp) >= MaxWait;
            return isLate ? Task.CompletedTask : _reading;
        }
    }

    public List<JobStanding> GetStandings() => [.. _facts.Collect(_last).Select(WorkHealth.Assess)];

    private bool IsLastReadFresh(Inputs inputs, DateTimeOffset now)
    {
        if (_attempt is not { } attempt || attempt.Inputs != inputs)
            return false;

        // The clock of the jobs can jump in either direction, so the age is measured on both clocks.
        var maxAge = context.Main.Times.LeaseDuration / 2;
        return context.Main.Clock.GetElapsedTime(attempt.Timestamp) < maxAge &&
            (now - attempt.Time).Duration() < maxAge;
    }

    private async Task ReadAsync(DateTimeOffset startedAt)
    {
        using var untraced = Untraced.Start("monitor");
        using var limit = new CancellationTokenSource(RequestTimeout.Max, context.Main.Clock);
        try
        {
            var term = CurrentTerm;
            var timestamp = context.Clock.GetTimestamp();
            var stored = await JobStateReader
                .ReadAsync(candidate.Store, candidate.Election, Workload.InitialStates, limit.Token)
                .AbandonOn(limit.Token);
            _last = new(stored, term, startedAt, timestamp);
        }
        catch (Exception)
        {
            // The candidate reports an outage. No success can be recorded during it, so the last states remain true.
            _last = _last is { } last ? last with { IsOutdated = true } : null;
        }
    }

    /// <summary>What this node knows without a request. If it changes, so do the stored states.</summary>
    private readonly record struct Inputs(long? Term, long RecordedRuns, CancellationToken Commands);
}
