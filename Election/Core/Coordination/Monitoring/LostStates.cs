using AspireElection.Telemetry;

namespace AspireElection.Jobs;

/// <summary>
/// Logs the jobs whose records were re-created. If another node has done that, it does not know of a run that this node
/// had to interrupt, so this node requests one.
/// </summary>
internal sealed class LostStates(ElectionContext context, WorkloadController controller)
{
    /// <summary>The last term of each job here that a later leader is known to have continued.</summary>
    private readonly Dictionary<string, ScheduledJob> _continued = [];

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
            if (slot.Current is not ScheduledJob { InterruptedRun: { } run, Term.Leadership.Token: var term } job ||
                (reading!.Term ?? 0) <= term || _continued.GetValueOrDefault(job.Name) == job)
                continue;
            // A run-once job without a record is due anyway.
            if (state.View.FirstTerm > term && job.Plan.Schedule.Version is null &&
                state is { LastRun: null, Status: LeaderJobStatus.Waiting })
                await controller.Operator.RunAsync(job.Name, run.Time, stopping);
            _continued[job.Name] = job;
        }
    }
}
