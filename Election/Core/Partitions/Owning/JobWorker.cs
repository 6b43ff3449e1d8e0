using AspireElection.Jobs;

namespace AspireElection.Partitions;

/// <summary>Schedules the job of one partition as a leader would, with its records in the partition's ledger.</summary>
internal sealed class JobWorker : PartitionWorker
{
    private readonly bool _wasAddedLater;
    private volatile bool _hasFailed;

    /// <param name="service">The partitioned job.</param>
    /// <param name="context">The context of the partition's election.</param>
    /// <param name="commands">The operator's commands.</param>
    /// <param name="wasAddedLater">Whether the key was added while this node was running.</param>
    public JobWorker(PartitionService service, ElectionContext context, PartitionCommands commands, bool wasAddedLater)
        : base(service, context)
    {
        _wasAddedLater = wasAddedLater;
        Job.RunRecorded += (_, state) => _hasFailed = state.Status == LeaderJobStatus.Failed;
        Jobs = new LeaderJobs([Job], context.Store, JobClock, context.Times.RetryPeriod, context.Logger)
        {
            CreatePoller = stopping => new JobCommandPoller(context, commands, JobClock, stopping),
            OnRecordRead = OnRecordRead,
        };
    }

    public LeaderJobs Jobs { get; }

    public override SlotState State => IsBusy ? SlotState.Running : _hasFailed ? SlotState.Failed : SlotState.Owned;

    /// <summary>A run without retries is not repeated if it is interrupted.</summary>
    public override bool CanMove => !IsBusy || Job.Settings.Retry.MaxRetries != 0;

    public override void OnCommandsChanged() => _ = Jobs.Poller?.RefreshAsync();

    protected override Task RunTermAsync(Leadership leadership) => Jobs.RunAsync(leadership);

    private void OnRecordRead(JobRecord record, JobControl control)
    {
        _hasFailed = record.State?.Status == LeaderJobStatus.Failed;
        if (record.State is not null || !_wasAddedLater)
            return;
        // A new key must not serve a run request from before it existed.
        control.Apply();
        control.MarkServed();
    }
}
