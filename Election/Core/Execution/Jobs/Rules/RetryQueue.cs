namespace AspireElection.Jobs;

/// <summary>
/// An operator's retries of cron occurrences. The stored commands are the queue, and each job or partition records
/// only how far it has come.
/// </summary>
internal sealed record RetryQueue
{
    public static RetryQueue None { get; } = new();

    /// <summary>The ID of the last retry that needs no further attempt.</summary>
    public long Served { get; init; }

    /// <summary>The later retries, in the order of their IDs.</summary>
    public IReadOnlyList<RunRequest> Waiting { get; init; } = [];

    /// <summary>The retry of an earlier occurrence whose attempt is executing, or null.</summary>
    public JobRun? Running { get; init; }

    /// <summary>The number of nodes that have failed during the first waiting retry.</summary>
    public int Crashes { get; init; }

    public RetryQueue ServeThrough(long id) => id <= Served ? this : this with
    {
        Served = id,
        Waiting = [.. Waiting.Where(retry => retry.Id > id)],
        Crashes = 0,
    };
}
