using System.Collections.Concurrent;

namespace AspireElection.Jobs;

/// <summary>Tracks for how long the leader has lacked or disabled work of this candidate. Thread-safe.</summary>
internal sealed class MissingWork(Candidate node, WorkloadController controller, TimeProvider clock)
{
    private readonly long _startedAt = clock.GetTimestamp();

    /// <summary>For each job or service, the timestamp at which it last did not count as missing.</summary>
    private readonly ConcurrentDictionary<string, long> _coveredAt = new();

    /// <summary>Returns for how long the work had been missing at the last read, or null if it is not.</summary>
    public TimeSpan? GetTime(WorkDefinition work, WorkReading? reading)
    {
        var isCampaigningFollower = !node.IsLeader && !node.Context.Node.IsPassive;
        var expectsLeaderToRunIt = isCampaigningFollower && !work.Override.IsDisabled;
        if (expectsLeaderToRunIt && node.Leader is { } leader)
        {
            // The time continues across terms, because the next leader may be of the same project as the last.
            if (reading?.Term != leader.Term)
                return null;
            if (IsMissing(work, reading))
                return clock.GetElapsedTime(_coveredAt.GetValueOrDefault(work.Name, _startedAt), reading.Timestamp);
        }

        _coveredAt[work.Name] = clock.GetTimestamp();
        return null;
    }

    public string Explain(string work, WorkReading reading)
    {
        if (reading.Find(work)!.Status == LeaderJobStatus.Disabled)
        {
            return $"This node has enabled the work, but the leader, {node.Leader?.NodeId}, has disabled it. Use the " +
                $"same setting on all nodes, or set {nameof(ElectionOptions.Observer)} on those that must not run it.";
        }

        var own = controller.Workload.All.Select(work => work.Name);
        var otherProjectHasWork = reading.Catalog is { Jobs.Count: > 0 } ||
            reading.Stored.Commands.Partitioned.Except(own).Any();
        var ending = otherProjectHasWork
            ? "."
            : $", or set {nameof(ElectionOptions.Observer)} in a project without work or migrations.";
        return $"The build of the leader, {node.Leader?.NodeId}, does not have this work. That is harmless during a " +
            "rollout. Otherwise two projects share this election: use one election name per project" + ending;
    }

    private static bool IsMissing(WorkDefinition work, WorkReading reading)
    {
        var state = reading.Find(work.Name)!;
        var runOnceVersion = work.Schedule?.Version;
        var hasNothingToRun = state.IsPaused || state.View.SucceededVersions.Contains(runOnceVersion);
        if (hasNothingToRun)
            return false;

        if (state.Status == LeaderJobStatus.Disabled)
            return true;

        // The catalog lists the work that the leader's build has.
        if (reading.Catalog is { } catalog)
            return !catalog.Contains(work.Name, runOnceVersion);

        // A leader writes no catalog if the election has never had a job, and neither do early releases.
        if (work.IsService)
        {
            var hasLeaderStartedIt = state.LastTerm == reading.Term;
            return !hasLeaderStartedIt;
        }

        var hasRecord = state.View.FirstTerm is not null;
        return !hasRecord || state.Status == LeaderJobStatus.Removed;
    }
}
