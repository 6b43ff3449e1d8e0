namespace AspireElection.Jobs;

/// <summary>Describes a run that has not succeeded in time, or the occurrences that a job has missed.</summary>
public sealed class FailedRun
{
    /// <summary>Gets the name of the job.</summary>
    public required string Job { get; init; }

    /// <summary>
    /// Gets the key of the partition, such as a tenant. The value is null if the job is not partitioned, and for
    /// the misses of an outage, which are reported once for all keys.
    /// </summary>
    public string? Key { get; init; }

    /// <summary>Gets the <see cref="JobContext.ScheduledTime"/> of the run.</summary>
    public required DateTimeOffset ScheduledTime { get; init; }

    /// <summary>
    /// Gets the number of occurrences through <see cref="ScheduledTime"/> that were listed together, or that a removed
    /// key has left unfinished. The value is 0 for a run that has failed.
    /// </summary>
    public long MissedCount { get; init; }

    /// <summary>Gets the run's last known error or, if no attempt has thrown, says what has happened.</summary>
    public required string Error { get; init; }

    /// <summary>
    /// Gets the exception behind <see cref="Error"/>, or null if there is none or an earlier term has caught it.
    /// </summary>
    public Exception? Exception { get; init; }

    /// <summary>Gets the host's services, from a scope that is disposed when the callback ends.</summary>
    public required IServiceProvider Services { get; init; }
}
