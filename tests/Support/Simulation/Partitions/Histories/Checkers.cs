namespace AspireElection.Tests.Partitions.Histories;

/// <summary>The names under which the simulation of partitions reports a violation.</summary>
internal static class Checkers
{
    public const string AtMostOneOwner = nameof(AtMostOneOwner);
    public const string WorkEndsBeforeHandover = nameof(WorkEndsBeforeHandover);
    public const string MaxPerNodeHolds = nameof(MaxPerNodeHolds);
    public const string EveryPartitionRuns = nameof(EveryPartitionRuns);
    public const string CountsAreEven = nameof(CountsAreEven);
    public const string NothingMovesAtRest = nameof(NothingMovesAtRest);
    public const string FewestMoves = nameof(FewestMoves);
    public const string FailuresMove = nameof(FailuresMove);
    public const string RemovedKeysStayStopped = nameof(RemovedKeysStayStopped);
    public const string NoRunWithoutRequest = nameof(NoRunWithoutRequest);
    public const string EveryRequestIsServed = nameof(EveryRequestIsServed);
    public const string EveryOccurrenceIsAccounted = nameof(EveryOccurrenceIsAccounted);
    public const string OnlyFinishedRunsAreDone = nameof(OnlyFinishedRunsAreDone);
    public const string PausedWorkDoesNotStart = nameof(PausedWorkDoesNotStart);
    public const string TokensNeedNoPool = nameof(TokensNeedNoPool);
    public const string CrashLoopsSlowDown = nameof(CrashLoopsSlowDown);
    public const string CheckpointsKeepTheirOrder = nameof(CheckpointsKeepTheirOrder);

    /// <summary>An expectation of one scenario.</summary>
    public const string Scenario = nameof(Scenario);
}
