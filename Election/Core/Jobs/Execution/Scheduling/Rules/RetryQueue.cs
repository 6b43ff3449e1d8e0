namespace AspireElection.Jobs;

/// <summary>
/// An operator's retries and backfills of cron occurrences. The stored commands are the queue, and each job or
/// partition records only how far it has come. It does so for each kind, because each has its own key.
/// </summary>
internal sealed record RetryQueue
{
    public static RetryQueue None { get; } = new();

    /// <summary>The ID of the last retry that needs no further attempt.</summary>
    public long Served { get; init; }

    /// <summary>The ID of the last backfill that needs no further attempt.</summary>
    public long ServedBackfill { get; init; }

    /// <summary>The later retries and backfills, in the order of their IDs.</summary>
    public IReadOnlyList<RunRequest> Waiting { get; init; } = [];

    /// <summary>The retried or owed earlier occurrence whose attempt is executing, or null.</summary>
    public JobRun? Running { get; init; }

    /// <summary>Whether the last owed attempt of this term followed a failure. A first attempt is then next.</summary>
    public bool HasJustRepeated { get; init; }

    /// <summary>The progress of the first waiting retry if that is for a range, and has begun.</summary>
    public RangeProgress? Range { get; init; }

    /// <summary>The number of nodes in a row that have failed during such an attempt.</summary>
    public int Crashes { get; init; }

    public RetryQueue Receive(Commands commands)
    {
        var retries = commands.ListRetries().Where(IsUnserved);
        var backfills = commands.Backfills?.ListAfter(ServedBackfill, commands.Key) ?? [];
        return this with { Waiting = [.. retries.Concat(backfills).OrderBy(request => request.Id)] };
    }

    public RetryQueue Begin(RunRequest range) =>
        Range?.Id == range.Id ? this : this with { Range = new(range.Id, Through: null) };

    /// <summary>Serves the command of a run that has ended or, if that is for a range, moves past the run.</summary>
    public RetryQueue AfterAttempt(JobRun run) =>
        Range is { } range && run.Id == RunIds.OfRetry(range.Id, isBackfill: false)
            ? this with { Range = range with { Through = run.Time }, Crashes = 0 }
            : ServeThrough(run.Id);

    /// <summary>Serves the command that has started a run, if any, and the earlier ones of its kind.</summary>
    public RetryQueue ServeThrough(string? run)
    {
        var id = RunIds.ParseRetry(run);
        var isBackfill = RunIds.IsBackfill(run);
        if (id <= (isBackfill ? ServedBackfill : Served))
            return this;

        var served = isBackfill ? this with { ServedBackfill = id } : this with { Served = id, Range = null };
        return served with { Waiting = [.. Waiting.Where(served.IsUnserved)], Crashes = 0 };
    }

    private bool IsUnserved(RunRequest request) => request.Id > (request.IsBackfill ? ServedBackfill : Served);
}
