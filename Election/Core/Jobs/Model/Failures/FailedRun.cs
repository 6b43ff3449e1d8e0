namespace AspireElection.Jobs;

/// <summary>Describes a run that has not succeeded, and that its job's policy does not repeat.</summary>
public sealed class FailedRun
{
    /// <summary>Gets the name of the job.</summary>
    public required string Job { get; init; }

    /// <summary>Gets the key of the partition, such as a tenant, or null if the job is not partitioned.</summary>
    public string? Key { get; init; }

    /// <summary>Gets the <see cref="JobContext.ScheduledTime"/> of the run.</summary>
    public required DateTimeOffset ScheduledTime { get; init; }

    /// <summary>Gets the run's last known error or, if no attempt has thrown, says that it was interrupted.</summary>
    public required string Error { get; init; }

    /// <summary>
    /// Gets the exception behind <see cref="Error"/>, or null if there is none or an earlier term has caught it.
    /// </summary>
    public Exception? Exception { get; init; }

    /// <summary>Gets the host's services, from a scope that is disposed when the callback ends.</summary>
    public required IServiceProvider Services { get; init; }
}
