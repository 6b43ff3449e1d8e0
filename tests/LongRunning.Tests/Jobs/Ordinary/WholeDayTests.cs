using System.Text;
using AspireElection.Jobs;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Simulates nightly jobs for whole days, including every renewal of the lease.</summary>
[Suite(TestSuite.Histories)]
public sealed class WholeDayTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Theory]
    [InlineData(15)]
    [InlineData(100)]
    public void A_nightly_job_that_fails_slowly_is_tried_fewer_than_300_times_a_day(int seconds) =>
        Deployment.Run(async cluster =>
        {
            var attempts = 0;
            var schedule = JobSchedule.Cron(cluster.DailyIn(2));
            var retry = new JobRetry { TimeLimit = TimeSpan.FromMinutes(3) };
            await cluster.StartAsync(election => election.AddLeaderJob("import", schedule, FailAsync, retry));

            await cluster.DelayAsync(23.9 * 3600);

            Assert.InRange(attempts, 200, 299);

            async Task FailAsync(JobContext context, CancellationToken token)
            {
                attempts++;
                await cluster.DelayAsync(seconds, token);
                throw new TimeoutException("The server did not respond.");
            }
        });

    [Fact]
    public void The_stored_list_has_at_most_300_bytes_for_each_of_20_times() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster) { Retry = JobRetry.Never, Fails = (_, _) => true };
        await cluster.StartAsync(job.Add);

        await job.UntilAsync(22, 60);

        var stored = (await cluster.ReadLedgerAsync())["jobs/bill/unfinished"];
        Assert.InRange(Encoding.UTF8.GetByteCount(stored), 20 * 200, (20 * 300) + 20);
        Assert.All((await job.StateAsync()).UnfinishedRuns, run => Assert.StartsWith("No route.", run.Error));
    });

    [Fact]
    public void Cron_occurrences_missed_without_a_leader_cause_a_single_catch_up_run() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var startTimes = new List<DateTimeOffset>();
            var job = new TestJob("job", JobSchedule.Cron("0 2 * * *"), (_, _) =>
            {
                startTimes.Add(world.Clock.GetUtcNow());
                return Task.FromResult(JobOutcome.Done);
            });
            var first = await nodes.StartLeaderAsync("node-1", job);
            await world.DelayAsync(TimeSpan.FromMinutes(1));
            Assert.Empty(startTimes);
            await first.StopAsync();
            await world.DelayAsync(Day * 3);
            await nodes.StartLeaderAsync("node-2", job);
            var resumedAt = world.Clock.GetUtcNow();
            await world.DelayAsync(Day * 1.99);
            Assert.Equal(3, startTimes.Count);
            Assert.InRange(startTimes[0] - resumedAt, TimeSpan.Zero, TimeSpan.FromSeconds(1));
            Assert.All(startTimes.Skip(1), b =>
                Assert.InRange(b.TimeOfDay, TimeSpan.FromHours(2), TimeSpan.FromHours(2) + TimeSpan.FromSeconds(1)));
        }, Day * 10);
}
