using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests which occurrences a job bills on the day on which its schedule is edited.</summary>
[Suite(TestSuite.Slow)]
public sealed class ScheduleEditTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_later_time_does_not_run_again_on_a_date_that_has_succeeded(bool isPartitioned) =>
        Deployment.Run(async cluster =>
        {
            var job = await Job.StartAsync(cluster, "0 2 * * *", isPartitioned);
            await job.UntilAsync(hours: 2.5);

            await job.EditAsync("0 3 * * *");
            await job.UntilAsync(hours: 4);
            await job.EditAsync("0 5 * * *");
            await job.UntilAsync(hours: 29.5);

            Assert.Equal([2, 29], job.Billed);
            var state = await job.StateAsync();
            Assert.Empty(state.UnfinishedRuns);
            Assert.Equal(["done", "given-up", "given-up", "done"], state.LastRuns.Select(run => run.Outcome));
            Assert.Contains("same date", state.LastRuns[1].Error, StringComparison.Ordinal);
            Assert.Equal("", await Deployment.HealthOfAsync(cluster.Replicas[0]));
        });

    [Fact]
    public void A_run_that_the_deployment_interrupts_also_counts_for_its_date() => Deployment.Run(async cluster =>
    {
        var job = await Job.StartAsync(cluster, "0 2 * * *");
        job.Seconds = 600;
        await job.UntilAsync(hours: 2.1);

        await job.EditAsync("0 3 * * *");
        await job.UntilAsync(hours: 4);

        Assert.Equal([2], job.Billed);
    });

    [Fact]
    public void An_edit_during_an_outage_catches_up_no_date_that_has_succeeded() => Deployment.Run(async cluster =>
    {
        var job = await Job.StartAsync(cluster, "0 1 * * *");
        await job.UntilAsync(hours: 2);
        await cluster.StopAsync(cluster.Replicas[0]);
        await job.UntilAsync(hours: 25.5);

        await job.EditAsync("0 23 * * *");
        await cluster.StartAsync(job.Add);
        await job.UntilAsync(hours: 47.1);

        Assert.Equal([1, 47], job.Billed);
        Assert.Empty((await job.StateAsync()).UnfinishedRuns);
        Assert.False(await cluster.Replicas[0].Node.RetryJobAsync(Job.Name, job.Midnight.AddHours(25)));
    });

    [Fact]
    public void A_requested_run_of_a_new_job_counts_for_its_date() => Deployment.Run(async cluster =>
    {
        var job = await Job.StartAsync(cluster, "30 0 * * *");
        await cluster.Replicas[0].Node.RunJobAsync(Job.Name);
        await job.UntilAsync(hours: 2);

        await job.EditAsync("0 3 * * *");
        await job.UntilAsync(hours: 4);

        Assert.Equal([0.5], job.Billed);
        Assert.Single(cluster.Replicas[0].Log, line => line.Contains("gives up", StringComparison.Ordinal));
    });

    [Fact]
    public void A_success_counts_after_backfills_have_filled_the_history() => Deployment.Run(async cluster =>
    {
        var job = await Job.StartAsync(cluster, "0 2 * * *");
        await job.UntilAsync(hours: 2.1);
        for (var day = 1; day <= 2 * PastRun.Kept; day++)
            await cluster.Replicas[0].Node.RunOccurrenceAsync(Job.Name, job.Midnight.AddDays(-day).AddHours(2));
        await job.UntilAsync(hours: 2.5);

        await job.EditAsync("0 3 * * *");
        await job.UntilAsync(hours: 4);

        Assert.Equal([2], job.Billed.Where(hour => hour > 0));
    });

    [Theory]
    [InlineData("0 2,14 * * *", "0 3 * * *")]
    [InlineData("0 2 * * *", "0 3,15 * * *")]
    public void A_later_time_runs_if_a_schedule_is_more_frequent(string before, string after) =>
        Deployment.Run(async cluster =>
        {
            var job = await Job.StartAsync(cluster, before);
            await job.UntilAsync(hours: 2.5);

            await job.EditAsync(after);
            await job.UntilAsync(hours: 4);

            Assert.Equal([2, 3], job.Billed);
        });

    [Theory]
    [InlineData("retries")]
    [InlineData("no retries")]
    [InlineData("window")]
    [InlineData("canceled")]
    public void The_new_time_continues_the_failed_run_of_its_date(string kind) => Deployment.Run(async cluster =>
    {
        var job = new Job(cluster, "0 2 * * *", isPartitioned: false)
        {
            FailsUntil = 3,
            Retry = kind == "no retries" ? JobRetry.Never : JobRetry.Default,
            Window = kind == "window" ? TimeSpan.FromMinutes(10) : null,
        };
        await job.StartAsync();
        await job.UntilAsync(hours: 2.5);
        if (kind == "canceled")
            await cluster.Replicas[0].Node.CancelJobAsync(Job.Name);

        await job.EditAsync("0 3 * * *");
        await job.UntilAsync(hours: 2.9);
        await cluster.RollAsync(job.Add);
        await job.UntilAsync(hours: 3.01);
        Assert.Equal([2], job.Billed);

        await job.UntilAsync(hours: 4);
        Assert.Equal([2], job.Billed);
        Assert.Empty((await job.StateAsync()).UnfinishedRuns);
        Assert.Equal("", await Deployment.HealthOfAsync(cluster.Replicas[0]));
    });

    [Theory]
    [InlineData("dismissed")]
    [InlineData("paused")]
    public void The_new_time_does_not_continue_what_an_operator_has_stopped(string kind) =>
        Deployment.Run(async cluster =>
        {
            var job = new Job(cluster, "0 2 * * *", isPartitioned: false) { FailsUntil = 3, Retry = JobRetry.Never };
            await job.StartAsync();
            await job.UntilAsync(hours: 2.5);
            if (kind == "dismissed")
                await cluster.Replicas[0].Node.DismissUnfinishedRunsAsync(Job.Name, RunFilter.All);
            else
                await cluster.Replicas[0].Node.PauseJobAsync(Job.Name);

            await cluster.DelayAsync(10);
            await job.EditAsync("0 3 * * *");
            await job.UntilAsync(hours: 3.5);
            await cluster.Replicas[0].Node.ResumeJobAsync(Job.Name);
            await job.UntilAsync(hours: 4);

            Assert.Empty(job.Billed);
            Assert.Equal(kind == "paused" ? 1 : 0, (await job.StateAsync()).UnfinishedCount);
        });

    [Fact]
    public void A_failed_extra_run_of_a_new_job_is_continued_at_the_new_time() => Deployment.Run(async cluster =>
    {
        var job = new Job(cluster, "30 0 * * *", isPartitioned: false) { FailsUntil = 3, Retry = JobRetry.Never };
        await job.StartAsync();
        await cluster.Replicas[0].Node.RunJobAsync(Job.Name);
        await job.UntilAsync(hours: 2);

        await job.EditAsync("0 3 * * *");
        await job.UntilAsync(hours: 4);

        Assert.Equal([0.5], job.Billed);
        Assert.Empty((await job.StateAsync()).UnfinishedRuns);
    });

    [Theory]
    [InlineData("0 1 * * *", "America/New_York", 1.5)]
    [InlineData("55 23 * * *", "Europe/Berlin", 24.5)]
    [InlineData("0 1 * * *", "Asia/Tokyo", 20)]
    public void Another_time_zone_bills_each_date_once(string expression, string zone, double editedAt) =>
        Deployment.Run(async cluster =>
        {
            var job = new Job(cluster, expression, isPartitioned: false) { Owes = true, FailsUntil = editedAt + 0.2 };
            await job.StartAsync();
            await job.UntilAsync(editedAt);

            await job.EditAsync(expression, zone);
            await job.UntilAsync(hours: zone == "Europe/Berlin" ? 47 : 32);

            Assert.Equal([0, 1], job.Occurrences.Select(time => (time.Date - job.Midnight.Date).Days).Order());
            Assert.Equal(TimeSpan.Zero, job.Occurrences.Min().Offset);
        });

    [Theory]
    [InlineData("0 1 * * *")]
    [InlineData("0 3 * * *")]
    [InlineData("0 1,13 * * *")]
    public void Run_now_is_for_the_last_occurrence_that_was_due(string edited) => Deployment.Run(async cluster =>
    {
        var job = await Job.StartAsync(cluster, "0 2 * * *");
        await job.UntilAsync(hours: 2.5);
        await job.EditAsync(edited);

        await cluster.Replicas[0].Node.RunJobAsync(Job.Name);
        await job.UntilAsync(hours: 4);
        await cluster.RollAsync(job.Add);
        await cluster.Replicas[0].Node.RunJobAsync(Job.Name);
        await job.UntilAsync(hours: 27.5);
        await cluster.Replicas[0].Node.RunJobAsync(Job.Name);
        await cluster.DelayAsync(30);

        Assert.Equal([2, 2, 2], job.Billed[..3]);
        Assert.True(job.Billed[^1] > 24);
        Assert.Equal(job.Billed[^2], job.Billed[^1]);
    });

    private sealed class Job(Deployment cluster, string expression, bool isPartitioned)
    {
        public const string Name = "bill";

        private JobSchedule _schedule = JobSchedule.Cron(expression);

        public DateTimeOffset Midnight { get; } = new(cluster.Now.UtcDateTime.AddHours(23.5).Date, TimeSpan.Zero);

        /// <summary>The occurrence of each success, in hours since <see cref="Midnight"/>.</summary>
        public List<double> Billed => Occurrences.ConvertAll(time => (time - Midnight).TotalHours);

        public List<DateTimeOffset> Occurrences { get; } = [];

        public double Seconds { get; set; } = 1;

        /// <summary>The hour before which every attempt throws.</summary>
        public double FailsUntil { get; init; }

        public JobRetry Retry { get; init; } = JobRetry.Default;

        public TimeSpan? Window { get; init; }

        public bool Owes { get; init; }

        private JobSchedule Schedule => this switch
        {
            { Window: { } window } => _schedule.StartWithin(window),
            { Owes: true } => _schedule.RunEveryOccurrence(),
            _ => _schedule,
        };

        public static async Task<Job> StartAsync(Deployment cluster, string expression, bool isPartitioned = false)
        {
            var job = new Job(cluster, expression, isPartitioned);
            await job.StartAsync();
            return job;
        }

        public async Task StartAsync()
        {
            await UntilAsync(hours: 0.9);
            await cluster.StartAsync(Add);
        }

        public Task UntilAsync(double hours) =>
            cluster.DelayAsync((Midnight.AddHours(hours) - cluster.Now).TotalSeconds);

        public Task EditAsync(string edited, string zone = "UTC")
        {
            _schedule = JobSchedule.Cron(edited, zone);
            return cluster.RollAsync(Add);
        }

        public void Add(ElectionBuilder election) => _ = isPartitioned
            ? election.AddPartitionedJob(Name, Schedule, 1, RunAsync)
            : election.AddLeaderJob(Name, Schedule, RunAsync, Retry);

        public async Task<JobState> StateAsync()
        {
            var node = cluster.Replicas[^1].Node;
            if (!isPartitioned)
                return (await node.GetJobsAsync()).Single();

            var map = await node.GetPartitionsAsync(Name);
            return (await map.GetJobStateAsync(map.Partitions[0]))!;
        }

        private async Task RunAsync(JobContext context, CancellationToken token)
        {
            await cluster.DelayAsync(Seconds, token);
            if (cluster.Now < Midnight.AddHours(FailsUntil))
                throw new IOException("No route.");

            Occurrences.Add(context.Occurrence);
        }
    }
}
