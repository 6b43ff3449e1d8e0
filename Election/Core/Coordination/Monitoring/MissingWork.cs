using System.Collections.Concurrent;

namespace AspireElection.Jobs;

/// <summary>Tracks for how long the leader has lacked work that this candidate has. Thread-safe.</summary>
internal sealed class MissingWork(Candidate node, WorkloadController controller, TimeProvider clock)
{
    private readonly long _startedAt = clock.GetTimestamp();
    private readonly ConcurrentDictionary<string, long> _coveredAt = new();

    /// <summary>Returns for how long the work had been missing at the last read, or null if it is not.</summary>
    public TimeSpan? GetTime(WorkDefinition work, WorkReading? reading)
    {
        if (!node.IsLeader && !node.Context.Node.IsPassive && !work.Override.IsDisabled && node.Leader is { } leader)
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

    public string Explain(WorkReading reading)
    {
        var own = controller.Workload.All.Select(work => work.Name);
        var hasWork = reading.Catalog is { Jobs.Count: > 0 } || reading.Stored.Commands.Partitioned.Except(own).Any();
        return $"The build of the leader, {node.Leader?.NodeId}, does not have this work. That is harmless during a " +
            "rollout. Otherwise two projects share this election: use one election name per project" +
            (hasWork ? "." : $", or set {nameof(ElectionOptions.Observer)} in a project without work or migrations.");
    }

    private static bool IsMissing(WorkDefinition work, WorkReading reading)
    {
        var (state, version) = (reading.Find(work.Name)!, work.Schedule?.Version);
        if (state.IsPaused || state.View.SucceededVersions.Contains(version))
            return false;
        // A leader writes no catalog if the election has never had a job, and neither do early releases.
        return reading.Catalog is { } catalog ? !catalog.Contains(work.Name, version)
            : work.IsService ? state.LastTerm != reading.Term
            : state.View.FirstTerm is null || state.Status == LeaderJobStatus.Removed;
    }
}
