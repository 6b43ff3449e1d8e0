using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>One run under the migration lease, which is recorded and reported like that of a job.</summary>
/// <param name="slot">The slot of the <see cref="MigrationJob"/>.</param>
/// <param name="term">The term of the migration lease.</param>
/// <param name="record">The record that was read in that term.</param>
internal sealed class MigrationRun(WorkSlot slot, TermContext term, MigrationRecord record) : ActiveWork(slot, term)
{
    public override bool IsRunning => Slot.IsBusy;

    public override bool HasBegun => true;

    public override Outcomes Outcomes => Outcomes.None;

    private JobDefinition Definition => (JobDefinition)Slot.Definition;

    /// <summary>Runs the steps, unless the term is ending.</summary>
    public async Task<JobResult> RunAsync(StepSequence steps)
    {
        using var turn = await Slot.EnterAsync(Term);
        if (turn is null || Term.IsEnding)
            return new(RunOutcome.Stopped, default);

        var now = Term.Clock.GetUtcNow();
        var run = DescribeRun(now);
        var journal = new JobJournal(Definition, Term, record.Job);
        var earlierFailures = run.Attempts - 1;
        journal.Update(CreatePlan(run.Time, earlierFailures), [], now);
        var report = await journal.RecordStartAsync(run, RunReason.Schedule, now);
        var result = await ExecuteAttemptAsync(
            run.Time, run.Attempts, () => steps.RunAsync(Term, record, report), isRoutine: false);
        Slot.OnReturned();
        journal.RecordEnd(result);
        var plan = result.Outcome switch
        {
            RunOutcome.Done => CreatePlan(dueSince: null, failures: 0),
            RunOutcome.Failed => CreatePlan(run.Time, run.Attempts),
            _ => journal.Plan,
        };
        journal.Update(plan, [], Term.Clock.GetUtcNow());
        await journal.SaveAsync(nextRunAt: long.MaxValue);
        Slot.NotifyRunRecorded(Slot.StartedRuns, journal);
        ReportEnd(result.JobOutcomeName, result, scheduledTime: run.Time);
        return result;
    }

    /// <summary>The failed attempts of one version share an entry of the history, on whichever node they ran.</summary>
    private JobRun DescribeRun(DateTimeOffset now)
    {
        var version = Definition.Schedule.Version;
        var failed = record.Job.Runs is [.., { HasFailed: true } last] && last.Version == version ? last : null;
        return JobRun.Scheduled(failed?.ScheduledTime ?? now) with { Attempts = (failed?.Attempts ?? 0) + 1 };
    }

    private SavedPlan CreatePlan(DateTimeOffset? dueSince, int failures) => new()
    {
        Schedule = Definition.ScheduleText,
        Version = Definition.Schedule.Version,
        DueSince = dueSince,
        GracePeriod = Definition.GetGracePeriod(Term.Clock.GetUtcNow()),
        Failures = failures,
        FailedRuns = failures,
        IsFailing = failures > 0,
    };
}
