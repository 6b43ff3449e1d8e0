using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Records the runs of a job, with their progress.</summary>
internal sealed class JobJournal(
    WorkDefinition job, TermContext term, JobRecord record, IReadOnlyDictionary<string, string>? stored = null)
    : WorkJournal(job, term, record, stored)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    private JobRun? _running;
    private long _nextProgressAt;

    /// <summary>The plan that was recorded last.</summary>
    public SavedPlan Plan => Draft.Plan;

    /// <summary>Whether an attempt has been recorded as started, but not as ended.</summary>
    public bool HasOpenAttempt => _running is not null;

    /// <inheritdoc cref="RecordWriter.Error"/>
    public string? WriteError => Writer.Error;

    /// <inheritdoc cref="RecordWriter.IsWritten"/>
    public bool IsWritten => Writer.IsWritten;

    /// <summary>Makes the next save write what an earlier one has failed to.</summary>
    public void MarkUnsaved()
    {
        lock (Gate)
            IsUnsaved = true;
    }

    public void Update(SavedPlan plan, IReadOnlyList<ClosedRun> closed, DateTimeOffset now)
    {
        lock (Gate)
        {
            IsUnsaved |= closed.Count > 0 || plan != Draft.Plan;
            Draft = Draft.WithPlan(plan, closed, now);
        }
    }

    /// <summary>Records the start of an attempt, without retrying: the run matters more than its status.</summary>
    /// <returns>The function that records the attempt's progress.</returns>
    public async Task<Func<double, Task>> RecordStartAsync(
        JobRun run, RunReason reason, DateTimeOffset now, DateTimeOffset? requestedAt = null)
    {
        lock (Gate)
        {
            _running = run;
            Draft = Draft.WithStart(run, reason, now, requestedAt);
        }

        await Writer.TryWriteAsync();
        return progress => RecordProgressAsync(run, progress);
    }

    public void RecordEnd(JobResult result)
    {
        lock (Gate)
        {
            Draft = Draft.WithEnd(_running!, result);
            _running = null;
            IsUnsaved = true;
        }
    }

    private Task RecordProgressAsync(JobRun run, double progress)
    {
        lock (Gate)
        {
            if (!ReferenceEquals(run, _running) || Term.Clock.GetTimestamp() < _nextProgressAt)
                return Task.CompletedTask;

            _nextProgressAt = Term.Clock.After(ProgressInterval);
            Draft = Draft.With(Draft.State with { Progress = progress });
        }

        return Writer.TryWriteAsync();
    }
}
