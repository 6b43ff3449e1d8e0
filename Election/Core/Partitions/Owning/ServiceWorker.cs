using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>
/// Keeps one instance of a partitioned service running, and restarts it after a failure. Unlike a job, it sends no
/// request before it starts or after it stops, because hundreds of partitions may change their owner together.
/// </summary>
internal sealed class ServiceWorker(
    PartitionService service, ElectionContext context, PartitionCommands commands, Action onChanged)
    : PartitionWorker(service, context)
{
    private volatile SlotState _state = SlotState.Owned;

    public override SlotState State => _state;

    protected override async Task RunTermAsync(Leadership leadership)
    {
        var (stopping, retry, failures) = (leadership.Resigning, Job.Settings.Retry, 0);
        SetState(SlotState.Owned);
        while (leadership.IsTrusted && !stopping.IsCancellationRequested)
        {
            var changed = commands.Changed;
            if (commands.IsPaused)
            {
                SetState(SlotState.Owned);
                await changed.CompletesWithinAsync(Timeout.InfiniteTimeSpan, Context.Clock, stopping);
                failures = 0;
            }
            else if (await RunOnceAsync(leadership) is { Outcome: not JobRun.Stopped } result)
            {
                failures = result.Duration > retry.MaxDelay ? 1 : failures + 1;
                changed = commands.Changed;
                var delay = commands.IsPaused ? TimeSpan.Zero : retry.GetDelay(failures) ?? retry.MaxDelay;
                await Task.WhenAll(
                    RecordFailureAsync(leadership, result), changed.CompletesWithinAsync(delay, JobClock, stopping));
            }
        }
    }

    protected override void OnServiceStarted() => SetState(SlotState.Running);

    private async Task<JobResult> RunOnceAsync(Leadership leadership)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(leadership.Resigning, commands.Paused);
        var exit = await Job.EnterAsync(leadership.Resigning);
        try
        {
            var result = await Job.RunAsync(leadership, static _ => Task.CompletedTask, stop.Token);
            SetState(result.Outcome == JobRun.Stopped ? SlotState.Owned : SlotState.Failed);
            return result;
        }
        finally
        {
            exit();
        }
    }

    /// <summary>Stores the error for the page, in the format of a job's state.</summary>
    private async Task RecordFailureAsync(Leadership leadership, JobResult result)
    {
        var state = new JobState
        {
            Job = Job.Name,
            Schedule = Job.Settings.Schedule.ToString(),
            State = JobRun.Failed,
            LastNode = leadership.Term.Candidate.NodeId,
            LastTerm = leadership.Token,
            LastError = UntrustedText.Lines(result.Text, JobState.MaxErrorLength),
        };
        var writer = new JobStateWriter(
            Job.Name, leadership, Context.Store, JobClock, Context.Times.RetryPeriod, Context.Logger);
        await writer.TryWriteAsync(state).CompletesWithinAsync(RequestTimeout.Max, Context.Clock, leadership.Resigning);
    }

    private void SetState(SlotState state)
    {
        _state = state;
        onChanged();
    }
}
