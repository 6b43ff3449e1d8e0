using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;
using static AspireElection.Tests.Jobs.Occurrences.Tenants;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>Tests <see cref="JobSchedule.RunEveryOccurrence"/>, without an operator.</summary>
public sealed class EveryOccurrenceTests
{
    [Theory]
    [InlineData("")]
    [InlineData("tenant")]
    public void An_outage_is_caught_up_oldest_first_without_a_report(string key) => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, key);

        await job.OutageUntilAsync(40.5);

        Assert.Equal(Nights(0, 40), job.BillsOf(key));
        Assert.True(await job.StateAsync() is { UnfinishedCount: 0, OwedCount: 0, UnfinishedRuns: [] });
        Assert.Empty(job.Reports);
        Assert.Equal("", await Deployment.HealthOfAsync(cluster.Replicas[0]));
    });

    [Theory]
    [InlineData("")]
    [InlineData("tenant")]
    public void A_pause_owes_its_occurrences_and_shows_them(string key) => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, key);
        await job.Node.PauseJobAsync(Name);
        await job.UntilAsync(3.5);
        Assert.Equal((3, 0), ((await job.StateAsync()).OwedCount, (await job.StateAsync()).UnfinishedCount));
        Assert.Equal(Nights(1, 3), await job.UnfinishedAsync());

        await job.Node.ResumeJobAsync(Name);
        await cluster.DelayAsync(60);

        Assert.Equal(Nights(0, 3), job.BillsOf(key));
    });

    [Fact]
    public void A_deployment_during_the_catch_up_repeats_only_the_interrupted_occurrence() =>
        Deployment.Run(async cluster =>
        {
            var job = await StartAsync(cluster, "");
            job.Seconds = 50;
            await job.OutageUntilAsync(6.5);

            await cluster.RollAsync(job.Add);
            await job.UntilAsync(6.9);

            Assert.Equal(Nights(0, 6), job.BillsOf());
            Assert.Equal([("", 3, 2)], job.Starts.Where(start => start.Attempt > 1));
        });

    [Fact]
    public void A_failing_occurrence_holds_nothing_back_is_reported_once_and_succeeds_later() =>
        Deployment.Run(async cluster =>
        {
            var job = await StartAsync(cluster, "a", "b");
            job.Fails = (key, night) => key == "b" && night is >= 1 and <= 5;
            await job.UntilAsync(3.5);
            await cluster.RollAsync(job.Add);
            await job.UntilAsync(7.5);
            Assert.Equal([0, 6, 7], job.BillsOf("b"));
            Assert.Equal(Nights(1, 5), job.Reports.Select(run => job.NightOf(run.ScheduledTime)));
            Assert.True(await job.StateAsync() is { UnfinishedCount: 5, OwedCount: 5 });

            job.Fails = (_, _) => false;
            await job.UntilAsync(7.7);

            Assert.Equal(Nights(0, 7), job.BillsOf("a"));
            Assert.Equal(Nights(0, 7), job.BillsOf("b").Order());
            Assert.Equal(5, job.Reports.Count);
            // The default policy waits five minutes between late attempts.
            Assert.InRange(job.Starts.Count(start => start is { Key: "b", Night: 1 }), 70, 95);
        });

    [Fact]
    public void An_occurrence_whose_retries_are_used_up_is_listed_and_reported_once() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster) { RunsEveryOccurrence = true, Retry = new() { MaxRetries = 2 } };
        await job.StartAsync();
        job.Fails = (_, night) => night == 2;
        await job.UntilAsync(0.5);

        await job.OutageUntilAsync(4.5);

        Assert.Equal([1, 2, 3], job.Starts.Where(start => start.Night == 2).Select(start => start.Attempt));
        Assert.Equal(job[2], Assert.Single(job.Reports).ScheduledTime);
        Assert.True(await job.Node.GetUnfinishedRunsAsync(Name).SingleAsync() is { IsOwed: false, Outcome: "failed" });
    });

    [Fact]
    public void More_failing_occurrences_than_ranges_all_stay_owed() => Deployment.Run(async cluster =>
    {
        var (isBroken, billed) = (true, new List<DateTimeOffset>());
        var schedule = JobSchedule.Cron("*/10 * * * * *").RunEveryOccurrence();
        await cluster.StartAsync(election => election.AddLeaderJob(Name, schedule, (context, _) =>
        {
            billed.Add(isBroken ? throw new IOException("No route.") : context.Occurrence);
            return Task.CompletedTask;
        }));
        await cluster.DelayAsync(1505);

        isBroken = false;
        await cluster.DelayAsync(400);

        Assert.Equal((190, 190), (billed.Count, billed.Distinct().Count()));
    });

    [Fact]
    public void Opting_in_runs_no_old_occurrence_and_opting_out_lists_what_is_owed() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster);
        await job.StartAsync();
        await job.UntilAsync(0.5);

        await job.OutageUntilAsync(3.5, () => job.RunsEveryOccurrence = true);
        Assert.Equal([0, 3], job.BillsOf());
        job.Fails = (_, night) => night == 4;
        await job.OutageUntilAsync(5.5);
        await job.OutageUntilAsync(5.7, () => (job.RunsEveryOccurrence, job.Fails) = (false, (_, _) => false));
        await job.UntilAsync(6.5);

        Assert.Equal([0, 3, 5, 6], job.BillsOf());
        Assert.Equal([1, 2, 4], await job.UnfinishedAsync());
    });

    [Fact]
    public void An_edit_during_an_outage_owes_the_occurrences_of_the_previous_schedule() =>
        Deployment.Run(async cluster =>
        {
            var job = await StartAsync(cluster, "tenant");

            await job.OutageUntilAsync(3.7, () => job.Shift = 15);
            await job.UntilAsync(4.5);

            Assert.Equal([0, 1, 2, 3, 4.25], job.BillsOf("tenant"));
        });

    [Fact]
    public void Occurrences_of_a_disabled_job_are_not_owed_but_earlier_ones_are() => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, "");
        await job.Node.PauseJobAsync(Name);
        await job.UntilAsync(2.5);
        await cluster.StopAsync(cluster.Replicas[0]);
        await job.StartAsync($"Jobs:{Name}:Enabled=false");
        await job.UntilAsync(4.5);

        await job.OutageUntilAsync(4.6);
        await job.UntilAsync(5.5);
        await job.Node.ResumeJobAsync(Name);
        await cluster.DelayAsync(60);

        Assert.Equal([0, 1, 2, 5], job.BillsOf());
    });

    [Fact]
    public void A_cancel_ends_the_catch_up_and_lists_the_rest() => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, "tenant");
        job.Seconds = 50;
        await job.OutageUntilAsync(6.5);

        Assert.True(await job.Node.CancelJobAsync(Name));
        await job.UntilAsync(7.5);

        Assert.Equal([0, 1, 2, 7], job.BillsOf("tenant"));
        var unfinished = await job.Node.GetUnfinishedRunsAsync(Name).ToListAsync();
        Assert.Equal(Nights(3, 6), unfinished.Select(run => job.NightOf(run.ScheduledTime)));
        Assert.All(unfinished, run => Assert.Equal(("canceled", false), (run.Outcome, run.IsOwed)));
    });

    [Fact]
    public void The_option_survives_a_configured_expression_and_refuses_a_window()
    {
        var schedule = JobSchedule.Cron("0 2 * * *").RunEveryOccurrence();
        var window = TimeSpan.FromHours(1);

        Assert.True(new JobOverride(false, "0 3 * * *", null).ApplyTo(schedule).OwesOccurrences);
        Assert.Throws<ArgumentException>(() => (JobOverride.None with { StartWithin = window }).ApplyTo(schedule));
        Assert.Throws<InvalidOperationException>(() => schedule.StartWithin(window));
        Assert.Throws<InvalidOperationException>(JobSchedule.Cron("0 2 * * *").StartWithin(window).RunEveryOccurrence);
        Assert.Throws<InvalidOperationException>(JobSchedule.Every(window).RunEveryOccurrence);
    }

    private static async Task<Tenants> StartAsync(Deployment cluster, params string[] keys)
    {
        var job = new Tenants(cluster, [.. keys.Where(key => key.Length > 0)]) { RunsEveryOccurrence = true };
        await job.StartAsync();
        await job.UntilAsync(0.5);
        return job;
    }
}
