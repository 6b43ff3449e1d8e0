namespace AspireElection.Jobs;

/// <summary>A run or service instance that has ended on this node, or a run that it has dropped.</summary>
/// <param name="Job">The name of the job or service.</param>
/// <param name="Key">The partition's key, or null.</param>
/// <param name="Outcome">As in <see cref="PastRun.Outcome"/>, or <c>skipped</c>.</param>
/// <param name="Result">The duration, and the error or the reason for a skip.</param>
/// <param name="Request">The latest run request that this or an earlier run has served, or 0.</param>
/// <param name="ScheduledTime">See <see cref="JobContext.ScheduledTime"/>. Null for a service.</param>
internal sealed record EndedRun(
    string Job, string? Key, string Outcome, JobResult Result, long Request, DateTimeOffset? ScheduledTime);
