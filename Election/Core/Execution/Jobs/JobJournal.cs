using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Records the runs of a job, with their progress.</summary>
internal sealed class JobJournal(
    WorkDefinition job, TermContext term, JobRecord record, IReadOnlyDictionary<string, string>? stored = null)
    : WorkJournal(job, term, record, stored)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    private JobState? _beforeRun;
    private long _nextProgressAt;

    /// <summary>Records the start of a run, without retrying: the run matters more than its status.</summary>
    /// <returns>The function that records the run's progress.</returns>
    public async Task<Func<double, Task>> RecordStartAsync(DateTimeOffset now, bool keepsError)
    {
        var before = _beforeRun = Current;
        lock (Gate)
            Start(now, keepsError);
        await Writer.TryWriteAsync();
        return progress => RecordProgressAsync(before, progress);
    }

    public void RecordEnd(JobResult result, bool isRetry)
    {
        lock (Gate)
        {
            var run = result.Outcome == RunOutcome.Skipped ? null : AddRun(result, result.JobOutcomeName, isRetry);
            var ended = result.Outcome switch
            {
                RunOutcome.Skipped => _beforeRun!.AsSkipped(result.Text),
                RunOutcome.Stopped => Current.AsInterrupted(),
                RunOutcome.Failed or RunOutcome.Canceled => Finish(result),
                _ => Finish(result) with { DoneVersion = Plan.Version, LastSuccess = run!.Ended },
            };
            (Current, _beforeRun, IsUnsaved) = (ended with { Progress = null }, null, true);
        }
    }

    /// <summary>Records that a run or a retry which was waiting does not start.</summary>
    public void RecordDropped(string outcome, DateTimeOffset now)
    {
        var (_, candidate, token) = Term.Leadership.Term;
        lock (Gate)
        {
            AddRun(new() { Started = now, Node = candidate.NodeId, Term = token, Outcome = outcome, DurationMs = 0 });
            if (outcome == PastRun.Canceled)
                Current = Current with { Status = LeaderJobStatus.Waiting, LastError = null, Interrupted = 0 };
            IsUnsaved = true;
        }
    }

    protected override JobState Compose()
    {
        var state = base.Compose();
        if (!Versions.Contains(Plan.Version))
            return state;
        state = state with { DoneVersion = state.DoneVersion ?? Plan.Version };
        return state.Status == LeaderJobStatus.Waiting ? state with { Status = LeaderJobStatus.Done } : state;
    }

    private Task RecordProgressAsync(JobState run, double progress)
    {
        lock (Gate)
        {
            if (!ReferenceEquals(run, _beforeRun) || Term.Clock.GetTimestamp() < _nextProgressAt)
                return Task.CompletedTask;
            (_nextProgressAt, Current) = (Term.Clock.After(ProgressInterval), Current with { Progress = progress });
        }

        return Writer.TryWriteAsync();
    }
}
