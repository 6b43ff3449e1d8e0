namespace AspireElection.Benchmarks.Report;

/// <summary>The labels of the partition figures, which are also the keys in <c>committed.json</c>.</summary>
internal static class PartitionNames
{
    public const string Wolverine = "Wolverine";
    public const string TunedWolverine = "Wolverine, tuned";

    public const string JoinTime = "join: time until even";
    public const string JoinGap = "join: longest gap";
    public const string JoinMoves = "join: relative moves";
    public const string Busiest = "join: partitions on the busiest node";
    public const string StopGap = "stop: longest gap";
    public const string StopMoves = "stop: relative moves";
    public const string CrashGap = "crash: longest gap";
    public const string PlainGap = "crash: gap of a plain election";
    public const string CrashMoves = "crash: relative moves";
    public const string UpdateMoves = "rolling update: moves per partition";
    public const string UpdateGap = "rolling update: longest gap";
    public const string Overlaps = "overlaps";
    public const string IdleMoves = "moves while idle";
    public const string IdleOverlaps = "overlaps while idle";
    public const string IdleCpu = "idle CPU time per node";
    public const string Memory = "memory per node";
    public const string Requests = "requests per minute";
    public const string Traffic = "traffic per minute";
    public const string Limit = "partitions";
    public const string StartTime = "start: time until all run";

    /// <summary>The label under which a round that ended early reports its missing figures.</summary>
    public const string Remaining = "remaining figures";

    /// <summary>Starts the reason for a figure that is missing because a library exceeded the timeout.</summary>
    public const string NotReached = "not within";
}
