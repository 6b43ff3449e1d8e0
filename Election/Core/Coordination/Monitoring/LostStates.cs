using AspireElection.Telemetry;

namespace AspireElection.Jobs;

/// <summary>
/// Logs the jobs whose records were re-created. If another node has done that, it does not know of a run that this node
/// had to interrupt, so this node requests one.
/// </summary>
internal sealed class LostStates(ElectionContext context, WorkloadController controller)
{
    /// <summary>For each job name, the interrupted instance that a later leader is known to have continued.</summary>
    private readonly Dictionary<string, ScheduledJob> _continued = [];

    /// <summary>Logs lost job states, and requests the runs that this node interrupted and the store forgot.</summary>
    public async Task CheckAsync(WorkReading? reading, CancellationToken stopping)
    {
        var recorded = (
            from slot in controller.Workload.Leader?.Slots ?? []
            let state = reading?.Find(slot.Definition.Name)
            where state is { View.FirstTerm: not null }
            select (Slot: slot, State: state)).ToList();
        recorded.ForEach(job => job.Slot.ObserveRecord(job.State.View.FirstTerm!.Value));
        var lost = string.Join(", ", recorded.Where(job => job.Slot.TakeRecordLoss()).Select(j => $"'{j.State.Job}'"));
        if (lost.Length > 0)
            JobLog.StatesLost(context.Logger, context.Election, lost);

        foreach (var (slot, state) in recorded)
        {
            if (slot.Current is not ScheduledJob { InterruptedRun: { } run } job)
                continue;

            var interruptedTerm = job.Term.Leadership.Token;
            var hasLaterLeader = (reading!.Term ?? 0) > interruptedTerm;
            var isHandled = _continued.GetValueOrDefault(job.Name) == job;
            if (!hasLaterLeader || isHandled)
                continue;

            if (NeedsRunRequest(job, state, interruptedTerm))
                await controller.Operator.RunAsync(job.Name, run.Time, stopping);
            _continued[job.Name] = job;
        }
    }

    /// <summary>Whether the later leader will not repeat the interrupted run unless it is requested.</summary>
    private static bool NeedsRunRequest(ScheduledJob job, JobState stored, long interruptedTerm)
    {
        var wasRecordRecreated = stored.View.FirstTerm > interruptedTerm;
        if (!wasRecordRecreated)
            return false;

        // A run-once job without a record is due anyway.
        var isRunOnce = job.Plan.Schedule.IsRunOnce;
        var awaitsFirstRun = stored is { LastRun: null, Status: LeaderJobStatus.Waiting };
        return !isRunOnce && awaitsFirstRun;
    }
}
