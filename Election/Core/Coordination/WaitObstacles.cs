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
        // A leader that lacks a job records neither its resume nor a request for it, so the commands decide.
        JobCommands? commands = null;
        foreach (var job in required)
        {
            var record = RecordReader.Read(entries, job.Name);
            var isPaused = record.Control.IsPaused && (job == Awaited || Awaited.Schedule?.Version is not null);
            var outcome = FindFinalOutcome(job, record);
            if (IsSettled(job, record) || (!isPaused && outcome is null))
                continue;

            commands ??= await JobCommands.ReadOrNoneAsync(context.Store, context.Election, cancellationToken);
            var observed = new ObservedJob(record.ForDisplay(job.Name), commands.For(job.Name)(null));
            var subject = job == Awaited ? "it" : $"job '{job.Name}', which runs before it,";
            if (isPaused && observed.Commands.Pause is not { IsPaused: false })
                return $"{subject} is paused";

            if (outcome is not null && !OpenRuns.HasWaitingRequest(observed))
                return $"{subject} {outcome}, and runs again only on request";
        }

        return null;
    }

    private bool IsSettled(WorkDefinition job, JobRecord record) => job != Awaited &&
        (record.Versions.Contains(job.Schedule!.Version) || record.IsSkipped || job.Override.IsDisabled);

    /// <summary>Describes how the job's last run ended if nothing starts it again, or returns null.</summary>
    private static string? FindFinalOutcome(WorkDefinition job, JobRecord record)
    {
        if (job.Schedule?.Version is { } version)
            return CanceledVersion.Contains(record.CanceledVersions, version) ? "was canceled" : null;

        var isIdle = record.State is { NextRun: null, Status: not LeaderJobStatus.Running };
        if (job.Schedule is not { IsManual: true } || !isIdle || record.Runs is not [.., var last])
            return null;

        return last.HasFailed ? $"failed on {last.Node}: {last.Error}" : $"was {last.Outcome}";
    }
}
