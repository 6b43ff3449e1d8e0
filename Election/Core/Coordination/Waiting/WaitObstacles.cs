namespace AspireElection.Jobs;

/// <summary>Finds out whether an awaited job can succeed only after an operator's command.</summary>
/// <param name="context">The context of the main election.</param>
/// <param name="required">The run-once jobs that come before the awaited job, followed by that job.</param>
internal sealed class WaitObstacles(ElectionContext context, IReadOnlyList<WorkDefinition> required)
{
    private WorkDefinition Awaited => required[^1];

    /// <summary>Returns why no leader would run the job, or null if one would.</summary>
    /// <param name="entries">The ledger's entries below <see cref="JobState.KeyPrefix"/>.</param>
    /// <param name="cancellationToken">Cancels the read of the commands.</param>
    public async Task<string?> FindAsync(
        IReadOnlyDictionary<string, string> entries, CancellationToken cancellationToken)
    {
        if (Find(entries, JobCommands.None) is null)
            return null;

        // A leader that lacks a job records neither its resume nor a request for it, so the commands decide.
        return Find(entries, await JobCommands.ReadOrNoneAsync(context.Store, context.Election, cancellationToken));
    }

    private string? Find(IReadOnlyDictionary<string, string> entries, JobCommands commands)
    {
        foreach (var job in required)
        {
            var observed = new ObservedJob(RecordReader.Read(entries, job.Name), commands.For(job.Name)(null));
            if (job != Awaited && IsSettled(job, observed))
                continue;

            var subject = job == Awaited ? "it" : $"job '{job.Name}', which runs before it,";
            var pauseHoldsBack = job == Awaited || Awaited.Schedule?.Version is not null;
            if (observed.IsPaused && pauseHoldsBack)
                return $"{subject} is paused";

            if (observed.DescribeFinalOutcome(job.Schedule) is { } outcome)
                return $"{subject} {outcome}, and runs again only on request";
        }

        return null;
    }

    private static bool IsSettled(WorkDefinition job, ObservedJob observed) =>
        observed.HasSucceeded(job.Schedule!) || observed.Record.IsSkipped || job.Override.IsDisabled;
}
