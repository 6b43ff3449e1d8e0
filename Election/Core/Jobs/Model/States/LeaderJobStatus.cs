namespace AspireElection.Jobs;

/// <summary>Specifies the status of a job or hosted service.</summary>
public enum LeaderJobStatus
{
    /// <summary>The job is waiting for its next run. A recurring job has this status after a successful run.</summary>
    Waiting,

    /// <summary>The job is running, or its leader stopped during a run and no successor has noticed yet.</summary>
    Running,

    /// <summary>The current version of a run-once job has succeeded.</summary>
    Done,

    /// <summary>The last run failed. <see cref="JobState.LastError"/> has the message.</summary>
    Failed,

    /// <summary>The last run returned <see cref="JobOutcome.Skipped"/>.</summary>
    Skipped,

    /// <summary>The leader's build does not have the job.</summary>
    Removed,

    /// <summary>
    /// The job was paused with <see cref="ILeaderElection.PauseJobAsync"/>, or the partition with
    /// <see cref="Partitions.PartitionKey.IsPaused"/>, and is not running.
    /// </summary>
    Paused,

    /// <summary>The leader's configuration disables the job.</summary>
    Disabled,
}
