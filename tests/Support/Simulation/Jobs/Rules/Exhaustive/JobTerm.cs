using AspireElection.Jobs;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>
/// One job during one term. It calls the pure rules and the pure recording in the order in which
/// <see cref="ScheduledJob"/> does.
/// </summary>
internal sealed record JobTerm(JobPlan Plan, RecordDraft Draft, JobRetry Policy)
{
    public JobRun? Attempt => Plan.Running;

    public JobState State => (Draft.Record with { State = Draft.Compose() }).ForDisplay(StoredJob.Name)!;

    /// <summary>Whether the last update must be saved even if the next run waits for a slot.</summary>
    public bool HasMoved { get; private init; }

    /// <summary>Whether the store has everything, so that nothing needs to be converted to text.</summary>
    public bool IsSaved { get; private init; }

    /// <summary>The part of the term that the store may lack. The rest is compared as stored text.</summary>
    private object Identity => (
        Plan.Scheduled,
        Plan.Current,
        Plan.Control,
        Plan.Failures,
        Plan.BusySince,
        Plan.BusyUntil,
        Plan.Retries.Served,
        Plan.Requests with { Waiting = new ValueList<WaitingRequest>(Plan.Requests.Waiting) });

    public static JobTerm Begin(
        StoredJob stored, JobSchedule schedule, JobRetry policy, Commands commands, long term, Moment now)
    {
        var job = JobNodes.Once(StoredJob.Name, _ => { }) with { Schedule = schedule };
        var definition = new JobDefinition(job, "jobs", TimeProvider.System, NullLogger.Instance);
        var (record, history) = RecordReader.Read(stored.Entries, StoredJob.Name).Recover(definition);
        var plan = JobRules.Restore(history, schedule, policy, position: 0, commands, now);
        return new(plan, new(record, history.Plan, "node", term), policy);
    }

    public JobTerm Update(Commands commands, Moment now) => With(JobRules.Update(Plan, commands, now), Draft, now);

    public JobDecision Decide(Moment now) => JobRules.Decide(Plan, now);

    public JobTerm Start(RunReason reason, Moment now)
    {
        var started = With(JobRules.Start(Plan, reason, now), Draft, now);
        return started with { Draft = started.Draft.WithStart(started.Attempt!, reason, now.Wall), IsSaved = false };
    }

    public JobTerm End(RunOutcome outcome, Commands commands, Moment now)
    {
        var result = new JobResult(outcome, default, outcome == RunOutcome.Failed ? "No route." : null);
        var plan = JobRules.Update(JobRules.End(Plan, result, Policy, now), commands, now);
        return With(plan, Draft.WithEnd(Attempt!, result), now);
    }

    public IEnumerable<KeyValuePair<string, string>> GetEntries() => Draft.GetEntries(isPartition: true)
        .Select(entry => KeyValuePair.Create(StoredJob.StateKey + entry.Suffix, entry.Value));

    public JobTerm OnSaved() => this with { IsSaved = true };

    public bool Equals(JobTerm? other) => Identity.Equals(other?.Identity);

    public override int GetHashCode() => Identity.GetHashCode();

    private JobTerm With(JobPlan plan, RecordDraft draft, Moment now)
    {
        var isFailing = WorkHealth.KeepsFailing(plan.Failures.ToOutcomes(Policy));
        var saved = PlanConverter.Save(plan) with { IsFailing = isFailing };
        return new(plan with { Closed = [] }, draft.WithPlan(saved, plan.Closed, now.Wall), Policy)
        {
            IsSaved = IsSaved && ReferenceEquals(draft, Draft) && plan.Closed.Count == 0 && saved == Draft.Plan,
            HasMoved = plan.HasMovedSince(draft.Plan),
        };
    }
}
