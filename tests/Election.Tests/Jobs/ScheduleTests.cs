using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests job schedules that change or throw, and the syntax of cron expressions.</summary>
public sealed class ScheduleTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void An_interrupted_job_that_is_never_retried_waits_until_it_is_next_due(bool isCron, bool isKilled) =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var schedule = isCron ? JobSchedule.Cron("0 * * * *") : JobSchedule.Every(Hour);
            var job = new TestJob("job", schedule, nodes.RunFor(TimeSpan.FromMinutes(1))) { Retry = JobRetry.Never };
            var (first, interceptor) = nodes.CreateIntercepted("node-1", world.Clock, job);
            await first.UntilLeadingAsync();
            await nodes.Create("node-2", job).StartAsync();
            await world.UntilAsync(
                () => nodes.StartTimes.Count == 1, Hour * 2, "the job runs", step: TimeSpan.FromSeconds(1));

            if (isKilled)
                interceptor.Failure = new StoreUnavailableException("killed");
            else
                await first.StopAsync();
            await world.DelayAsync(Hour * 1.5);

            Assert.Equal([0, 3600], nodes.StartTimes.Select(at => Math.Round(at - nodes.StartTimes[0])));
        }, Hour * 4);

    [Fact]
    public void A_changed_job_schedule_takes_effect_within_seconds() => SimulatedWorld.Run(async world =>
    {
        var nodes = new JobNodes(world);
        var cron = "0 0 29 2 *";
        await nodes.StartLeaderAsync("node", new Configured(() => JobSchedule.Cron(cron), nodes.RecordStart));
        await world.DelayAsync(TimeSpan.FromMinutes(1));

        cron = "* * * * * *";
        await world.UntilAsync(() => nodes.StartTimes.Count > 0, TimeSpan.FromSeconds(4), "the job runs");
        cron = "0 2 * * *";
        await world.DelayAsync(TimeSpan.FromMinutes(1));

        Assert.InRange(nodes.StartTimes.Count, 1, 2);
        Assert.Equal("0 2 * * * UTC", (await nodes.StateAsync()).Schedule);
    });

    [Fact]
    public void A_run_once_job_whose_version_differs_on_every_read_runs_once_per_term() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var reads = 0;

            await nodes.StartLeaderAsync(
                "node", new Configured(() => JobSchedule.Once($"v{reads++}"), nodes.RecordStart));
            await world.DelayAsync(TimeSpan.FromMinutes(1));

            Assert.Single(nodes.StartTimes);
        });

    [Fact]
    public async Task A_job_Schedule_property_that_throws_is_logged_once_and_the_last_valid_schedule_is_kept()
    {
        await using var store = new InProcessStore();
        var (journal, period) = (new Journal(), 20);
        var job =
            new Configured(() => JobSchedule.Every(TimeSpan.FromMilliseconds(period)), () => journal.Write("run"));
        await using var replica = await new Replica("one", store, election =>
            election.Services.AddKeyedSingleton<ILeaderJob>(Replica.Election, job))
            .LeadAsync();

        period = 0;
        await replica.UntilLoggedAsync("could not be read");
        await journal.UntilAsync("run", times: journal.Count("run") + 5);

        Assert.Single(
            replica.Log,
            line =>
                line.Contains(
                    "the schedule of job 'job' could not be read; 'every 0.02s' remains in effect",
                    StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(" 0 8 * * MON\r\n", "2026-01-05T08:00:00Z")]
    [InlineData("0\t8 * * monday-Thursday", "2026-01-01T08:00:00Z")]
    [InlineData("0 8 1 March *", "2026-03-01T08:00:00Z")]
    [InlineData("0 8 13 * FRI", "2026-02-13T08:00:00Z")]
    public void Cron_accepts_white_space_and_full_day_and_month_names_and_both_day_fields_must_match(
        string expression, string next) =>
        Assert.Equal(Time(next), JobSchedule.Cron(expression).NextAfter(Time("2026-01-01T00:00:00Z")));

    [Fact]
    public void A_cron_interval_runs_in_both_passes_of_the_hour_repeated_when_daylight_saving_time_ends() =>
        Assert.Equal(
            Time("2026-10-25T01:00:00Z"),
            JobSchedule.Cron("*/30 * * * *", TimeZones.Berlin).NextAfter(Time("2026-10-25T00:30:00Z")));

    [Theory]
    [InlineData("H 2 * * *", "H (a hashed value")]
    [InlineData("H/15 * * * *", "H (a hashed value")]
    [InlineData("0 0 8 ? * MON 2030", "Quartz's seventh field")]
    public void The_error_for_unsupported_cron_syntax_explains_what_is_unsupported(
        string expression, string explanation) =>
        Assert.Contains(
            explanation,
            Assert.Throws<ArgumentException>(() => JobSchedule.Cron(expression)).Message,
            StringComparison.Ordinal);

    [Fact]
    public async Task A_job_that_the_leader_does_not_have_is_shown_as_removed_until_a_later_leader_has_it_again()
    {
        await using var store = new InProcessStore();
        await using (var old = await WithJob().LeadAsync())
            await old.WaitForAsync("report");

        await using (var without = await new Replica("without", store, _ => { }).LeadAsync())
            await Wait.UntilAsync(
                async () => await without.StateAsync("report") is { State: JobState.Removed, NextRun: null },
                "the job is shown as removed");

        await using var rolledBack = await WithJob().LeadAsync();
        await Wait.UntilAsync(
            async () => await rolledBack.StateAsync("report") is { State: "waiting", NextRun: not null, Runs: 1 },
            "the job keeps its schedule");

        Replica WithJob() =>
            new("with", store, election => election.AddJob("report", JobSchedule.Every(Hour), () => { }));
    }

    private static DateTimeOffset Time(string text) =>
        DateTimeOffset.Parse(text, System.Globalization.CultureInfo.InvariantCulture);

    private sealed class Configured(Func<JobSchedule> schedule, Action run) : ILeaderJob
    {
        public string Name => "job";

        public JobSchedule Schedule => schedule();

        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
        {
            run();
            return Task.FromResult(JobOutcome.Done);
        }
    }
}
