namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>What a <see cref="JobOracle"/> has seen happen to one scheduled time.</summary>
/// <param name="Time">The time that came due or was requested.</param>
/// <param name="IsOccurrence">Whether the time belongs to a cron schedule.</param>
internal sealed record RunFacts(DateTimeOffset Time, bool IsOccurrence)
{
    public int Attempts { get; init; }

    public bool CameDueInPause { get; init; }

    /// <summary>Whether the time need not be accounted for unless it starts.</summary>
    public bool IsOptional { get; init; }

    /// <summary>Whether the store may never have had the time as due, so that it need not replace any run.</summary>
    public bool MayBeUnknown { get; init; }

    public bool HasSucceeded { get; init; }

    public bool IsSuccessRecorded { get; init; }

    public bool HasFailed { get; init; }

    public bool IsCanceled { get; init; }

    public bool WasAsked { get; init; }

    /// <summary>Whether an attempt must still start without a further command.</summary>
    public bool MustRun { get; init; }

    public Demand Retry { get; init; }

    public bool IsSkipped => CameDueInPause && Attempts == 0;

    public bool NeedsAccount => IsOccurrence && !MayBeUnknown && (Attempts > 0 || !(CameDueInPause || IsOptional));
}

/// <summary>What an operator's request or retry still demands.</summary>
internal enum Demand
{
    None,

    /// <summary>An attempt has started for it, and the store may not show its end.</summary>
    MayRun,
    MustRun,

    /// <summary>An attempt has started that may have been for something else, so that another may follow.</summary>
    MayRunAgain,
}
