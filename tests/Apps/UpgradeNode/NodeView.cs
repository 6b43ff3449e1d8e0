namespace AspireElection.UpgradeNode;

/// <summary>The leader and the partition maps, as one node reports them.</summary>
internal sealed record NodeView(string? Leader, long Token, PartitionView[] Service, PartitionView[] Job);

/// <param name="Key">The partition's key.</param>
/// <param name="Owner">The owner, according to the nodes' reports.</param>
/// <param name="IsSettled">Whether the stored plan names a successor and no move.</param>
internal sealed record PartitionView(string Key, string? Owner, bool IsSettled);

/// <summary>The stored state of a job, as one node reads it.</summary>
/// <param name="Runs">The number of finished runs.</param>
/// <param name="IsPaused">Whether the job is paused.</param>
/// <param name="SucceededTerms">The fencing token of each successful run in the job's history, oldest first.</param>
internal sealed record JobView(long Runs, bool IsPaused, long[] SucceededTerms);

/// <summary>A partition of <see cref="NightlyJob"/>, as one node reads it.</summary>
/// <param name="Key">The partition's key.</param>
/// <param name="Owner">The owner, according to the nodes' reports.</param>
/// <param name="Schedule">The stored schedule, with its zone.</param>
/// <param name="IdleUntil">The next run, or null if a run is in progress or owed.</param>
/// <param name="Owed">The number of owed occurrences.</param>
/// <param name="Unfinished">The number of unfinished runs.</param>
internal sealed record TenantView(
    string Key, string? Owner, string? Schedule, DateTimeOffset? IdleUntil, long Owed, long Unfinished);
