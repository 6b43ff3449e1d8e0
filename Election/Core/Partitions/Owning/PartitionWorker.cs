using AspireElection.Jobs;

namespace AspireElection.Partitions;

/// <summary>Runs the application's code for one partition, in each term in which this node owns it.</summary>
internal abstract class PartitionWorker
{
    private volatile PartitionContext? _partition;

    /// <param name="service">The partitioned service.</param>
    /// <param name="context">The context of the partition's election.</param>
    protected PartitionWorker(PartitionService service, ElectionContext context)
    {
        var shared = service.Definition.Job;
        (Context, JobClock) = (context, service.Definition.JobClock ?? context.Clock);
        // The main election's telemetry is used, so that all partitions share their time series.
        Job = new JobRun(
            new SharedJob(shared),
            context.Store,
            service.Context.Telemetry,
            JobClock,
            context.Threads,
            context.Logger)
        {
            Scopes = shared.Scopes,
            GetPartition = () => _partition,
            OnServiceStarted = OnServiceStarted,
        };
    }

    /// <summary>What the worker is doing while this node owns the partition.</summary>
    public abstract SlotState State { get; }

    /// <summary>Whether the application's code is running, possibly past the end of its term.</summary>
    public bool IsBusy => Job.IsRunning;

    /// <summary>Whether the work may be interrupted merely to even out the counts.</summary>
    public virtual bool CanMove => true;

    public JobRun Job { get; }

    protected ElectionContext Context { get; }

    protected TimeProvider JobClock { get; }

    public Task RunAsync(PartitionContext partition)
    {
        _partition = partition;
        return RunTermAsync(partition.Leadership);
    }

    public virtual void OnCommandsChanged()
    {
    }

    protected abstract Task RunTermAsync(Leadership leadership);

    protected virtual void OnServiceStarted()
    {
    }

    /// <summary>The application's job, with the settings that the node reads once for all partitions.</summary>
    private sealed class SharedJob(JobRun shared) : ILeaderJob
    {
        public string Name => shared.Name;

        public JobSchedule Schedule => shared.Settings.Schedule;

        public JobRetry Retry => shared.Settings.Retry;

        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping) =>
            shared.Job.RunAsync(context, stopping);
    }
}
