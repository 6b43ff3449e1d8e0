namespace AspireElection.Jobs;

/// <summary>The run requests of one job or partition. Those that wait together share a run.</summary>
internal sealed record RequestState
{
    public static RequestState None { get; } = new();

    /// <summary>The ID of the latest request for the job that is known.</summary>
    public long Known { get; init; }

    /// <summary>The ID of the latest request for the job for which a run has started.</summary>
    public long Started { get; init; }

    /// <summary>The ID of the latest request for this partition alone that is known.</summary>
    public long KnownForKey { get; init; }

    /// <summary>The ID of the latest request for this partition alone that has started or was closed.</summary>
    public long StartedForKey { get; init; }

    /// <summary>At most one each for the job, for this partition, and from within this process.</summary>
    public IReadOnlyList<WaitingRequest> Waiting { get; init; } = [];

    /// <summary>Whether a requested run was interrupted, so that it is repeated even in a pause.</summary>
    public bool IsInterrupted { get; init; }

    public bool IsPending => Waiting.Count > 0 || IsInterrupted;

    /// <summary>The extra run of the request that arrived last, or null if none waits.</summary>
    public JobRun? Latest => Waiting.Count > 0 ? Waiting[^1].Run : null;

    public RequestState Add(RequestScope scope, string id, DateTimeOffset time) => this with
    {
        Waiting = [.. Waiting.Where(other => other.Scope != scope), new(scope, new(id, time, RunCause.Request))],
    };

    public RequestState Remove(WaitingRequest request) => this with
    {
        Waiting = [.. Waiting.Where(other => other != request)],
        StartedForKey = request.Scope == RequestScope.Key ? KnownForKey : StartedForKey,
    };

    /// <summary>Returns the state after the start of a run, which serves all pending requests.</summary>
    public RequestState AfterStart() => !IsPending ? this : this with
    {
        Started = Known,
        StartedForKey = KnownForKey,
        Waiting = [],
        IsInterrupted = false,
    };
}

/// <param name="Scope">How the request was made.</param>
/// <param name="Run">The run that it causes if it does not continue another.</param>
internal sealed record WaitingRequest(RequestScope Scope, JobRun Run);

internal enum RequestScope
{
    Job,
    Key,
    Process,
}
