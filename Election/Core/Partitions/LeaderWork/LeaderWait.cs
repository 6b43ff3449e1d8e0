using AspireElection.Jobs;
using AspireElection.Migrations;

namespace AspireElection.Partitions;

/// <summary>Why the leader's work keeps the work of this node's partitions from starting.</summary>
/// <param name="Reason">Completes the sentence "It has not started, because".</param>
/// <param name="NeedsOtherLeader">
/// Whether the wait lasts until another build leads. The node then leaves the partitions to nodes that can run them.
/// </param>
internal sealed record LeaderWait(string Reason, bool NeedsOtherLeader)
{
    public static LeaderWait Unread { get; } = new("the leader's job states cannot be read", NeedsOtherLeader: true);

    /// <summary>A name has one kind at a time, and the leader's build decides which.</summary>
    public static LeaderWait OtherKind { get; } =
        new("the leader's build has work of that name that is not partitioned", NeedsOtherLeader: true);

    /// <summary>
    /// Returns the wait for a run-once job that is running or ready to start, or null. These are the jobs for which a
    /// leader of this build holds back its own work.
    /// </summary>
    /// <param name="leaderWork">The leader's work in this build, in the order in which it was added.</param>
    /// <param name="ledger">What the leaders have recorded.</param>
    /// <param name="commands">The node's commands.</param>
    /// <param name="now">The current time, by the clock of the jobs.</param>
    public static LeaderWait? ForOnceJobs(
        IEnumerable<WorkDefinition> leaderWork, LeaderRecords ledger, CommandFeed commands, DateTimeOffset now)
    {
        foreach (var job in leaderWork.Where(IsAwaited))
        {
            var version = job.Schedule!.Version!;
            var observed = new ObservedJob(RecordReader.Read(ledger.Entries, job.Name), commands.For(job));
            var record = observed.Record;
            var isListed = ledger.Catalog?.Contains(job.Name, version) == true;
            // Each leader attempts a job again that has failed or was skipped. A skip does not record its term.
            var wasAttempted = isListed && record.State is { } state && state.LastTerm == ledger.Term;
            var isSkipped = isListed && record.IsSkipped && ledger.HasLeaderBegun;
            if (record.Versions.Contains(version) || isSkipped || (isListed && record.Control.IsDisabled))
                continue;

            // A job that has not succeeded also holds back the later ones, so none of them is ready to start.
            var hasFailed = wasAttempted && observed.HasFailedIn(ledger.Term!.Value);
            var isRunning = wasAttempted && observed.IsRunning;
            var isStopped = observed.IsPaused || CanceledVersion.Contains(record.CanceledVersions, version) ||
                record.State?.Plan?.HeldUntil > now || record.IsUnreadable;
            if (hasFailed || (isStopped && !isRunning))
                return null;

            var cause = isListed ? "has not ended" : "waits for a leader whose build has its version";
            return new(
                $"the Once job '{job.Name}' {cause}. If nothing depends on that job, add " +
                $"{nameof(JobSchedule.InBackground)}() to its schedule",
                NeedsOtherLeader: !isListed);
        }

        return null;
    }

    private static bool IsAwaited(WorkDefinition work) =>
        work is JobDefinition { Job: not MigrationJob, Schedule.HoldsBackOtherWork: true, Override.IsDisabled: false };
}
