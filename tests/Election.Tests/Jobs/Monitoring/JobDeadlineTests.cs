using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Monitoring;

public sealed class JobDeadlineTests
{
    private static readonly DateTimeOffset Due = new(2026, 3, 3, 2, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("* * * * * *", 1)]
    [InlineData("*/5 * * * *", 5)]
    [InlineData("0 2 * * *", 15)]
    [InlineData("0 0 30 2 *", 15)]
    public void The_default_grace_period_follows_the_schedule(string cron, int minutes) => Assert.Equal(
        TimeSpan.FromMinutes(minutes), JobDeadline.GetDefaultGracePeriod(JobSchedule.ParseCron($"{cron} UTC")!, Due));

    [Theory]
    [InlineData(7L, 0)]
    [InlineData(8L, 45)]
    [InlineData(null, 45)]
    public void A_first_attempt_excuses_a_job_only_while_its_term_lasts(long? term, int minutes) => Assert.Equal(
        TimeSpan.FromMinutes(minutes),
        new JobDeadline(Due, TimeSpan.FromMinutes(15)) { FirstAttempt = (7, Due.AddDays(1)) }
            .GetOverdue(Due.AddHours(1), term));

    [Fact]
    public void A_success_whose_state_was_not_written_is_not_missing() => Assert.Null(RecordReader.GetDueSince(new()
    {
        Job = "report",
        Schedule = "0 2 * * * UTC",
        State = "running",
        LastRun = Due,
        Plan = new() { DueSince = Due },
        LastRuns = [new() { Started = Due, Node = "a", Term = 1, Outcome = "done" }],
    }));

    [Fact]
    public void An_interrupted_run_is_a_first_attempt_only_if_none_has_failed_before_it()
    {
        var (policy, schedule) = (JobRetry.Never, JobSchedule.Cron("0 2 * * *"));
        var (monday, tuesday) = (new Moment(Due, default), new Moment(Due.AddDays(1), TimeSpan.FromDays(1)));
        var plan = new JobPlan(schedule, JobControlRecord.None) { Scheduled = new DueTime(Due) };
        plan = JobRules.Start(plan, RunReason.Schedule, monday);
        Assert.Equal(tuesday.Wall, Repeat(plan, monday).Failures.FirstAttemptUntil);

        plan = JobRules.End(plan, new(RunOutcome.Failed, default), policy, monday);

        Assert.Null(Repeat(JobRules.Start(plan, RunReason.Schedule, tuesday), tuesday).Failures.FirstAttemptUntil);

        JobPlan Repeat(JobPlan running, Moment now) => JobRules.Start(
            JobRules.End(running, new(RunOutcome.Stopped, default), policy, now), RunReason.Repeat, now);
    }
}
