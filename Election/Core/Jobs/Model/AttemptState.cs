using System.Collections.Concurrent;

namespace AspireElection.Jobs;

/// <summary>What all contexts of one attempt share, and what a transaction that commits once must know.</summary>
/// <param name="tokens">The tokens after whose cancellation the job may have left its work unfinished.</param>
internal sealed class AttemptState(params CancellationToken[] tokens)
{
    /// <summary>The job's schedule, or null in a context that a test creates.</summary>
    public JobSchedule? Schedule { get; init; }

    /// <summary>The version of a run-once job.</summary>
    public string? Version { get; init; }

    /// <summary>If the run of a cron job is for the time of a request, the last occurrence that was due.</summary>
    public DateTimeOffset? RepeatedOccurrence { get; init; }

    /// <summary>The IDs of the commit records that the attempt has used, or is using.</summary>
    public ConcurrentDictionary<string, bool> UsedRecords => LazyInitializer.EnsureInitialized(ref field);

    public bool IsCanceled => Array.Exists(tokens, token => token.IsCancellationRequested);

    public void ThrowIfCanceled()
    {
        foreach (var token in tokens)
            token.ThrowIfCancellationRequested();
    }
}
