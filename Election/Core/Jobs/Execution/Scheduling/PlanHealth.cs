namespace AspireElection.Jobs;

/// <summary>Stores a plan with what readers need to judge the job's health without its configuration.</summary>
internal static class PlanHealth
{
    public static SavedPlan Save(JobPlan plan, JobDefinition job, DateTimeOffset now)
    {
        var saved = PlanConverter.Save(plan);
        var timeLimit = job.Policy.TimeLimit;
        var isLimited = plan.LastRun >= saved.DueSince && saved.FirstAttemptUntil - plan.LastRun > timeLimit;
        var hasMissedWindow = plan is { Schedule.StartWindow: not null, Current.State: RunState.Missed } &&
            saved is { DueSince: not null, FirstAttemptUntil: null };
        var outcomes = plan.Failures.ToOutcomes(job.Policy) with
        {
            AreTolerated = job.Override.GracePeriod is not null && !plan.Schedule.IsManual,
        };
        return saved with
        {
            FirstAttemptUntil = isLimited ? plan.LastRun + timeLimit : saved.FirstAttemptUntil,
            IsFailing = WorkHealth.KeepsFailing(outcomes),
            // No retry follows a missed window, so there is nothing to wait for.
            GracePeriod = hasMissedWindow
                ? job.Override.GracePeriod ?? TimeSpan.Zero
                : job.GetGracePeriod(saved.Scheduled ?? now),
        };
    }
}
