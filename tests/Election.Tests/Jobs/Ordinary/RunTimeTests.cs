using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests which runs start after a change of the clock, the schedule, the settings or the keys.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class RunTimeTests
{
    [Theory]
    [InlineData(30 * 24 * 60, 2)]
    [InlineData(3, 0)]
    public void A_cron_job_resumes_after_its_clock_is_corrected_but_a_small_step_repeats_no_run(
        int minutesAhead, int expected) => Deployment.Run(async cluster =>
    {
        var (clock, runs) = (new SteppedClock(Poll.Clock), 0);
        var store = new TestElection(clock, Poll.Clock);
        var replica = await cluster.StartAsync(
            election => election.AddJob("sync", JobSchedule.Cron("* * * * *"), () => runs++), store: store);
        await store.LeadAsync(replica.Node);
        await cluster.DelayAsync(10);
        clock.Offset = TimeSpan.FromMinutes(minutesAhead);
        await cluster.DelayAsync(60);

        (clock.Offset, runs) = (default, 0);
        await cluster.DelayAsync(120);

        Assert.Equal(expected, runs);
    });

    [Theory]
    [InlineData(3, 1)]
    [InlineData(30, 0)]
    public void A_run_that_both_the_old_and_the_edited_schedule_had_due_is_caught_up(int editedIn, int expected) =>
        Deployment.Run(async cluster =>
        {
            var (runs, old, edited) = (0, cluster.DailyIn(2), cluster.DailyIn(editedIn));
            await cluster.StopAsync(await StartAsync(old));
            await cluster.DelayAsync(300);

            await StartAsync(edited);
            await cluster.DelayAsync(30);

            Assert.Equal(expected, runs);

            Task<Replica> StartAsync(string cron) =>
                cluster.StartAsync(election => election.AddJob("export", JobSchedule.Cron(cron), () => runs++));
        });

    [Theory]
    [InlineData(true, "")]
    [InlineData(false, "north")]
    public void Only_listed_tenants_catch_up_after_downtime_and_none_after_the_job_was_disabled(
        bool isDisabled, string expected) => Deployment.Run(async cluster =>
    {
        List<string> tenants = ["north", "closed"], billed = [];
        var nightly = JobSchedule.Cron(cluster.DailyIn(2));
        await DeployAsync(isEnabled: true, seconds: 30);
        tenants.Remove("closed");
        await (isDisabled ? DeployAsync(isEnabled: false, seconds: 300) : cluster.DelayAsync(300));

        await DeployAsync(isEnabled: true, seconds: 30);

        Assert.Equal(expected, string.Join(' ', billed));

        async Task DeployAsync(bool isEnabled, int seconds)
        {
            var replica = await cluster.StartAsync(
                election => election.AddPartitionedJob("invoices", nightly, ListAsync, (context, _) =>
                {
                    billed.Add(context.Partition!.Key);
                    return Task.CompletedTask;
                }),
                $"Jobs:invoices:Enabled={isEnabled}");
            await cluster.DelayAsync(seconds);
            await cluster.AssertHealthyAsync();
            Assert.Empty((await replica.Node.GetPartitionsAsync("invoices")).Problems);
            await cluster.StopAsync(replica);
        }

        async Task<IEnumerable<string>> ListAsync(IServiceProvider services, CancellationToken token)
        {
            await cluster.DelayAsync(5, token);
            return tenants;
        }
    });

    [Fact]
    public void Partitions_catch_up_after_an_outage_of_the_only_enabled_node() => Deployment.Run(async cluster =>
    {
        var (runs, nightly) = (0, JobSchedule.Cron(cluster.DailyIn(22)));
        var worker = await cluster.StartAsync(Add);
        await cluster.StartAsync(Add, "Jobs:invoices:Enabled=false");
        await cluster.DelayAsync(20 * 60);

        await cluster.StopAsync(worker);
        await cluster.DelayAsync(300);
        await cluster.StartAsync(Add);
        await cluster.DelayAsync(30);

        Assert.Equal(2, runs);

        void Add(ElectionBuilder e) => e.AddPartitionedJob("invoices", nightly, 2, (_, _) => Task.FromResult(runs++));
    });

    private sealed class SteppedClock(TimeProvider clock) : TimeProvider
    {
        public TimeSpan Offset { get; set; }

        public override long TimestampFrequency => clock.TimestampFrequency;

        public override long GetTimestamp() => clock.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow() + Offset;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            clock.CreateTimer(callback, state, dueTime, period);
    }
}
