using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using static AspireElection.Tests.Jobs.JobNodes;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests when jobs are due.</summary>
public sealed class JobTimingTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Fact, Suite(TestSuite.Slow)]
    public void A_periodic_job_does_not_drift_when_each_run_starts_slightly_late() => SimulatedWorld.Run(async world =>
    {
        var nodes = new JobNodes(world);
        var runs = 0;
        var (node, _) = nodes.CreateIntercepted("node-1", new LateClock(world.Clock), Every("job", 1, () => runs++));
        await node.UntilLeadingAsync();
        await world.DelayAsync(TimeSpan.FromSeconds(3599.5));
        Assert.Equal(3600, runs);
    }, Day);

    [Fact]
    public void A_failed_job_run_is_not_retried_past_the_jobs_next_due_time() =>
        AssertFailsAt([0, 1, 3, 7, 10, 11, 13, 17], period: 10, JobRetry.Default, within: TimeSpan.FromSeconds(19));

    [Fact]
    public void A_job_can_configure_its_retry_count_and_delays()
    {
        var retry = new JobRetry
        {
            InitialDelay = TimeSpan.FromSeconds(10),
            MaxDelay = TimeSpan.FromSeconds(30),
            MaxRetries = 4,
        };
        AssertFailsAt([0, 10, 30, 60, 90], period: 3600, retry, within: TimeSpan.FromMinutes(59));
    }

    [Fact]
    public void An_invalid_retry_policy_is_rejected()
    {
        Assert.Throws<ArgumentOutOfRangeException>(() => new JobRetry { MaxRetries = -1 });
        Assert.Throws<ArgumentOutOfRangeException>(() => new JobRetry { InitialDelay = TimeSpan.Zero });
        Assert.Throws<ArgumentOutOfRangeException>(() => new JobRetry { MaxDelay = TimeSpan.Zero });
        Assert.Throws<ArgumentOutOfRangeException>(() => new JobRetry { TimeLimit = TimeSpan.Zero });
    }

    [Fact]
    public void A_job_run_that_exceeds_its_time_limit_fails() => SimulatedWorld.Run(async world =>
    {
        var nodes = new JobNodes(world);
        var retry = new JobRetry { TimeLimit = TimeSpan.FromSeconds(5), MaxRetries = 1 };
        await nodes.StartLeaderAsync("node-1", Every("job", 60, nodes.RunFor(Day)) with { Retry = retry });
        await world.DelayAsync(TimeSpan.FromSeconds(30));
        var state = await nodes.StateAsync();
        Assert.Equal(
            ("failed", "The run exceeded its time limit of 5 s.", 2L), (state.State, state.LastError, state.Runs));
    }, Day);

    [Fact]
    public void A_manually_triggered_job_runs_immediately_and_keeps_its_schedule() => SimulatedWorld.Run(async world =>
    {
        var nodes = new JobNodes(world);
        var once = 0;
        var node = nodes.Create("node-1", Every("job", 60, nodes.RecordStart), Once("once", _ => once++));
        Assert.False(node.TryRunJob("job"));
        await node.UntilLeadingAsync();
        await world.DelayAsync(TimeSpan.FromSeconds(20));
        Assert.True(node.TryRunJob("job"));
        Assert.True(node.TryRunJob("once"));
        Assert.False(node.TryRunJob("another"));
        await world.DelayAsync(TimeSpan.FromSeconds(60));
        Assert.Equal([0, 20, 60], nodes.StartTimes.Select(at => Math.Round(at)));
        Assert.Equal(2, once);
        await node.StopAsync();
        Assert.False(node.TryRunJob("job"));
    });

    [Fact]
    public void A_resigning_leader_rejects_requests_to_run_a_job() => SimulatedWorld.Run(async world =>
    {
        var nodes = new JobNodes(world);
        var node = await nodes.StartLeaderAsync("node-1", Every("job", 60, async (_, stopping) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), world.Clock, CancellationToken.None);
            return JobOutcome.Done;
        }));
        await world.DelayAsync(TimeSpan.FromSeconds(0.1));
        Assert.True(node.TryRunJob("job"));
        var resigned = node.ResignAsync();
        Assert.True(node.IsLeader);
        await world.DelayAsync(TimeSpan.FromSeconds(0.1));
        Assert.True(node.IsLeader);
        Assert.False(node.TryRunJob("job"));
        Assert.True(await resigned);
    });

    [Theory]
    // 02:00 does not exist on the day that daylight saving time starts, and 02:30 occurs twice on the day that it ends.
    [InlineData("0 2 * * *", "2026-03-28T12:00:00Z", "2026-03-29T01:00:00Z", "2026-03-30T00:00:00Z")]
    [InlineData("30 2 * * *", "2026-10-24T12:00:00Z", "2026-10-25T00:30:00Z", "2026-10-26T01:30:00Z")]
    [InlineData("0 12 * * *", "2026-03-28T12:00:00Z", "2026-03-29T10:00:00Z", "2026-03-30T10:00:00Z")]
    [InlineData("30 0 12 * * *", "2026-03-28T12:00:00Z", "2026-03-29T10:00:30Z", "2026-03-30T10:00:30Z")]
    public void A_daily_schedule_uses_its_time_zone_and_is_due_once_across_daylight_saving_changes(
        string expression, string after, string first, string second)
    {
        var schedule = JobSchedule.Cron(expression, TimeZones.Berlin);
        var next = schedule.NextAfter(Time(after))!.Value;
        Assert.Equal(Time(first), next);
        Assert.Equal(Time(second), schedule.NextAfter(next));
        Assert.Equal($"{expression} Europe/Berlin", schedule.ToString());
    }

    [Theory]
    [InlineData("0 25 * * *", "UTC", "'0 25 * * *' is not a valid cron expression: ")]
    [InlineData("often", "UTC", "'often' is not a valid cron expression: ")]
    [InlineData("0 2 * * *", "Europe/Atlantis", "The time zone 'Europe/Atlantis' was not found")]
    public void An_invalid_cron_expression_or_time_zone_is_rejected(
        string expression, string zone, string expectedMessage) =>
        Assert.StartsWith(
            expectedMessage,
            Assert.Throws<ArgumentException>(() => JobSchedule.Cron(expression, zone)).Message,
            StringComparison.Ordinal);

    [Fact]
    public void Progress_that_is_not_a_number_is_ignored_and_no_progress_outlasts_its_run() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            await nodes.StartLeaderAsync("node-1", Every("job", 60, async (context, _) =>
            {
                await context.ReportAsync(double.NaN);
                await context.ReportAsync(0.5);
                throw new IOException("The batch failed.");
            }));

            await world.DelayAsync(TimeSpan.FromSeconds(4));

            Assert.True(await nodes.StateAsync() is { Runs: 3, LastError: "The batch failed.", Progress: null });
        });

    [Fact]
    public void The_longest_period_and_delays_do_not_overflow() => SimulatedWorld.Run(async world =>
    {
        var nodes = new JobNodes(world);
        var retry = new JobRetry { InitialDelay = TimeSpan.MaxValue, MaxDelay = TimeSpan.MaxValue };
        var job = Every("job", 1, () => throw new IOException("The job failed."));
        var node = nodes.Create("node-1", job with { Schedule = JobSchedule.Every(TimeSpan.MaxValue), Retry = retry });
        await node.PauseJobAsync("job");
        await node.UntilLeadingAsync();
        await world.DelayAsync(TimeSpan.FromSeconds(4));

        await node.ResumeJobAsync("job");
        await node.RunJobAsync("job");
        await world.DelayAsync(TimeSpan.FromSeconds(4));

        Assert.True(await nodes.StateAsync() is { Runs: 1, Status: LeaderJobStatus.Failed });
    });

    private static void AssertFailsAt(double[] seconds, int period, JobRetry retry, TimeSpan within) =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var job = Every("job", period, () =>
            {
                nodes.RecordStart();
                throw new InvalidOperationException("the job failed");
            });
            await nodes.StartLeaderAsync("node-1", job with { Retry = retry });
            await world.DelayAsync(within);
            Assert.Equal(seconds, nodes.StartTimes.Select(at => Math.Round(at)));
        }, Day);

    private static DateTimeOffset Time(string text) =>
        DateTimeOffset.Parse(text, System.Globalization.CultureInfo.InvariantCulture);

    /// <summary>A clock whose timers fire two milliseconds late, like those of a real machine.</summary>
    private sealed class LateClock(TimeProvider clock) : TimeProvider
    {
        public override long TimestampFrequency => clock.TimestampFrequency;

        public override long GetTimestamp() => clock.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            new LateTimer(clock.CreateTimer(callback, state, AddLatency(dueTime), period));

        private static TimeSpan AddLatency(TimeSpan dueTime) =>
            dueTime > TimeSpan.Zero ? dueTime + TimeSpan.FromMilliseconds(2) : dueTime;

        private sealed class LateTimer(ITimer timer) : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(AddLatency(dueTime), period);

            public void Dispose() => timer.Dispose();

            public ValueTask DisposeAsync() => timer.DisposeAsync();
        }
    }
}
