using AspireElection.Jobs;
using AspireElection.Tests.Hosting;

namespace AspireElection.Tests.Jobs;

/// <summary>Retries of a job whose next cron occurrence is hours away, with real durations.</summary>
public sealed class CronRetryTests : SimulatedHostTests
{
    private readonly List<DateTimeOffset> _starts = [];

    [Theory]
    [InlineData(61, 1)]
    [InlineData(0, 120)]
    public void A_failed_run_is_retried_however_long_it_took_or_its_delay_is(int runSeconds, int delaySeconds) =>
        Run(async () =>
        {
            var retry = new JobRetry { InitialDelay = TimeSpan.FromSeconds(delaySeconds) };
            await using var replica = await StartAsync(failures: 1, TimeSpan.FromSeconds(runSeconds), retry);

            await World.DelayAsync(TimeSpan.FromMinutes(5));

            Assert.Equal(2, _starts.Count);
            Assert.Equal(runSeconds + delaySeconds, (_starts[1] - _starts[0]).TotalSeconds, tolerance: 0.1);
        });

    [Fact]
    public void The_default_policy_keeps_retrying_after_its_delay_has_passed_one_minute() => Run(async () =>
    {
        await using var replica = await StartAsync(failures: 8, TimeSpan.Zero, JobRetry.Default);

        await World.DelayAsync(TimeSpan.FromMinutes(8));

        Assert.Equal([1, 2, 4, 8, 16, 32, 64, 128], _starts.Zip(_starts.Skip(1), Seconds));
        Assert.InRange(
            (await replica.StateAsync("nightly"))!.NextRun!.Value - World.Clock.GetUtcNow(),
            TimeSpan.FromHours(10),
            TimeSpan.FromHours(12));

        static int Seconds(DateTimeOffset from, DateTimeOffset to) => (int)Math.Round((to - from).TotalSeconds);
    });

    private async Task<Replica> StartAsync(int failures, TimeSpan duration, JobRetry retry)
    {
        var nightly = JobSchedule.Cron($"0 {World.Clock.GetUtcNow().AddHours(12).Hour} * * *");
        var replica = await new Replica("one", Store, election => election.AddLeaderJob(
            "nightly",
            nightly,
            async (_, stopping) =>
            {
                _starts.Add(World.Clock.GetUtcNow());
                await Task.Delay(duration, World.Clock, stopping);
                if (_starts.Count <= failures)
                    throw new IOException("The database is restarting.");
            },
            retry)).LeadAsync();
        await replica.Node.RunJobAsync("nightly");
        return replica;
    }
}
