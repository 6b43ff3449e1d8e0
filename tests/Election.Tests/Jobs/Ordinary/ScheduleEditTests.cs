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
    [InlineData("0 2 * * *", "0 3 * * *", true, new[] { 3.0 })]
    [InlineData("0 2,14 * * *", "0 3 * * *", false, new[] { 2.0, 3 })]
    [InlineData("0 2 * * *", "0 3,15 * * *", false, new[] { 2.0, 3 })]
    public void A_later_time_runs_after_a_failure_or_if_a_schedule_is_more_frequent(
        string before, string after, bool fails, double[] expected) => Deployment.Run(async cluster =>
        {
            var job = await Job.StartAsync(cluster, before);
            job.FailsAtTwo = fails;
            await job.UntilAsync(hours: 2.5);

            await job.EditAsync(after);
            await job.UntilAsync(hours: 4);

            Assert.Equal(expected, job.Billed);
        });

    [Theory]
    [InlineData("0 22 * * *", 1)]
    [InlineData("0 1 * * *", 2)]
    public void The_dates_are_those_of_the_new_time_zone(string expression, int bills) =>
        Deployment.Run(async cluster =>
        {
            var job = await Job.StartAsync(cluster, "0 1 * * *");
            await job.UntilAsync(hours: 1.5);

            await job.EditAsync(expression, "America/New_York");
            await job.UntilAsync(hours: 7);

            // In New York, the first run was in the evening of the day before.
            Assert.Equal(bills, job.Billed.Count);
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
        public List<double> Billed { get; } = [];

        public double Seconds { get; set; } = 1;

        public bool FailsAtTwo { get; set; }

        public static async Task<Job> StartAsync(Deployment cluster, string expression, bool isPartitioned = false)
        {
            var job = new Job(cluster, expression, isPartitioned);
            await job.UntilAsync(hours: 0.9);
            await cluster.StartAsync(job.Add);
            return job;
        }

        public Task UntilAsync(double hours) =>
            cluster.DelayAsync((Midnight.AddHours(hours) - cluster.Now).TotalSeconds);

        public Task EditAsync(string edited, string zone = "UTC")
        {
            _schedule = JobSchedule.Cron(edited, zone);
            return cluster.RollAsync(Add);
        }

        public void Add(ElectionBuilder election) => _ = isPartitioned
            ? election.AddPartitionedJob(Name, _schedule, 1, RunAsync)
            : election.AddLeaderJob(Name, _schedule, RunAsync);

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
            if (FailsAtTwo && context.Occurrence.Hour == 2)
                throw new IOException("No route.");

            Billed.Add((context.Occurrence - Midnight).TotalHours);
        }
    }
}
