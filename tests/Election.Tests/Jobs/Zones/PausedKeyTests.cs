using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Jobs.Ordinary;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static AspireElection.Tests.Jobs.Zones.WorldwideTenants;

namespace AspireElection.Tests.Jobs.Zones;

/// <summary>Tests what operators see of a key that its source has paused, and which commands run it.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class PausedKeyTests
{
    [Fact]
    public void A_key_that_has_failed_is_neither_reported_nor_moved_while_it_is_paused() =>
        Deployment.Run(async cluster =>
        {
            var job = new WorldwideTenants(cluster) { Fails = key => key == "tokyo", Retry = JobRetry.Default };
            await job.StartAsync();
            await job.StartAsync();
            await job.UntilAsync(0.5);
            Assert.Equal(LeaderJobStatus.Failed, (await job.Node.GetJobsAsync()).Single().Status);

            await job.ChangeAsync("tokyo", key => key with { IsPaused = true });
            var moves = (await job.Node.GetPartitionsAsync(Name)).Moves;
            await job.UntilAsync(2);

            await cluster.AssertHealthyAsync();
            Assert.Equal(0, cluster.Measure("election.partitions.overdue"));
            var map = await job.Node.GetPartitionsAsync(Name);
            Assert.Equal(moves, map.Moves);
            var key = map.Find("tokyo")!;
            Assert.Equal((PartitionStatus.Owned, true, false), (key.Status, key.IsPaused, map.IsPaused));
            Assert.Equal(LeaderJobStatus.Paused, (await map.GetJobStateAsync(key))!.Status);
            var summary = (await job.Node.GetJobsAsync()).Single();
            Assert.Equal((LeaderJobStatus.Waiting, false, null), (summary.Status, summary.IsPaused, summary.LastError));
            Assert.Equal((1, 0), (summary.Partitions!.Paused, summary.Partitions.Failed));
        });

    [Fact]
    public void Nothing_is_overdue_when_a_long_pause_ends_and_the_pause_of_the_job_does_not_end_it() =>
        Deployment.Run(async cluster =>
        {
            var job = new WorldwideTenants(cluster);
            var worker = await job.StartAsync();
            await job.ChangeAsync("tokyo", key => key with { IsPaused = true });
            await job.Node.PauseJobAsync(Name);
            await job.UntilAsync(0.5);
            await job.Node.ResumeJobAsync(Name);
            await job.UntilAsync(1);
            Assert.Empty(await job.TakeBillsAsync());

            await job.Node.PauseJobAsync(Name);
            await job.ChangeAsync("tokyo", key => key with { IsPaused = false });
            Assert.Empty(await job.TakeBillsAsync());
            await job.ChangeAsync("tokyo", key => key with { IsPaused = true });
            await job.Node.ResumeJobAsync(Name);

            var change = job.ChangeAsync("tokyo", key => key with { IsPaused = false });
            while (!change.IsCompleted)
            {
                Assert.Equal("", await Deployment.HealthOfAsync(worker));
                await cluster.DelayAsync(0.25);
            }

            Assert.Equal(["tokyo 1 Jan 09:05 +09:00"], await job.TakeBillsAsync());
        });

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, "The job 'bill' is overdue for 'tokyo'.")]
    public void Without_an_owner_a_key_is_overdue_unless_it_is_paused(bool isPaused, string? problem) =>
        Deployment.Run(async cluster =>
        {
            var job = new WorldwideTenants(cluster);
            var worker = await job.StartAsync();
            var observer = (await cluster.StartAsync(_ => { }, "Observer=true")).Node;
            await job.ChangeAsync("tokyo", key => key with { IsPaused = isPaused });
            await cluster.StopAsync(worker);
            await job.UntilAsync(1);

            var report = await new WorkReporter(observer, observer.Work, new(observer.Context.Clock))
                .CreateAsync(withRows: true);

            Assert.Equal(problem, report.Problems.GetValueOrDefault(Name));
            Assert.Equal($"3 partitions, {(isPaused ? "1 paused, " : "")}1 owed run", report.Jobs!.Single().Detail);
        });

    [Fact]
    public void A_run_for_all_keys_omits_and_names_a_paused_key_and_one_that_names_it_runs_it() =>
        Deployment.Run(async cluster =>
        {
            var job = new WorldwideTenants(cluster);
            await job.StartAsync();
            await job.ChangeAsync("tokyo", key => key with { IsPaused = true });
            await job.UntilAsync(0.2);

            Assert.Equal(["tokyo"], (await job.Node.RunAllPartitionsAsync(Name)).OmittedKeys);
            await job.Node.WaitForJobAsync(Name);
            Assert.Equal(["utc 31 Dec 09:05 +00:00", "york 31 Dec 09:05 -05:00"], await job.TakeBillsAsync());

            await job.BackfillAsync(Date(-5));
            Assert.Equal(["utc 26 Dec 09:05 +00:00", "york 26 Dec 09:05 -05:00"], await job.TakeBillsAsync());
            Assert.EndsWith(
                "Omitted, because they are paused, and run only if a command names the key: tokyo.",
                await job.DescribeLastCommandAsync(),
                StringComparison.Ordinal);

            await job.BackfillAsync(Date(-5), "tokyo");
            await job.Node.RunPartitionAsync(Name, "tokyo");
            await job.Node.WaitForJobAsync(Name);
            Assert.Equal(["tokyo 1 Jan 09:05 +09:00", "tokyo 26 Dec 09:05 +09:00"], await job.TakeBillsAsync());
            await job.ChangeAsync("tokyo", key => key with { IsPaused = false });
            Assert.Empty(await job.TakeBillsAsync());
        });

    [Theory]
    [InlineData(OperatorCommand.Retry)]
    [InlineData(OperatorCommand.RetryRange)]
    public void A_retry_runs_a_paused_key_only_if_it_names_the_key(string verb) => Deployment.Run(async cluster =>
    {
        var job = new WorldwideTenants(cluster) { Fails = _ => true };
        job.Set(new("held"));
        await job.StartAsync();
        await job.Node.RunOccurrenceAsync(Name, Utc(-5, 9));
        await job.ChangeAsync("held", key => key with { IsPaused = true });
        job.Fails = _ => false;

        var result = await job.ExecuteAsync(new(verb, Name, "'ann'") { ScheduledTime = Utc(-5, 9) });
        Assert.Equal((1, "held"), (result.Runs.Count, $"{result.Runs.PausedKeys}"));
        Assert.Equal(["utc 26 Dec 09:05 +00:00"], await job.TakeBillsAsync());

        Assert.Equal(1, await job.Node.RetryUnfinishedRunsAsync(Name, new() { Key = "held" }));
        Assert.Equal(["held 26 Dec 09:05 +00:00"], await job.TakeBillsAsync());
    });

    [Fact]
    public void A_cancel_finds_nothing_in_an_occurrence_that_came_due_in_the_pause_of_an_ordinary_job() =>
        Deployment.Run(async cluster =>
        {
            var job = new WorldwideTenants(cluster) { Schedule = JobSchedule.Cron("*/5 9 * * *") };
            job.Set(new("tokyo") { TimeZone = TimeZones.Tokyo, IsPaused = true });
            await job.StartAsync();
            await job.UntilAsync(0.2);

            Assert.False(await job.Node.CancelJobAsync(Name));
        });

    [Fact]
    public void A_wait_for_all_keys_ends_only_after_the_pause_of_one_that_has_not_succeeded() =>
        Deployment.Run(async cluster =>
        {
            var job = new WorldwideTenants(cluster) { Schedule = JobSchedule.Once("1") };
            job.Set(new("tokyo") { IsPaused = true });
            await job.StartAsync();

            var wait = job.Node.WaitForJobAsync(Name);
            Assert.Equal(2, (await job.TakeBillsAsync()).Length);
            Assert.False(wait.IsCompleted);

            await job.ChangeAsync("tokyo", key => key with { IsPaused = false });
            await wait;
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_service_stops_for_a_paused_key_and_starts_when_both_pauses_have_ended(bool hasFailed) =>
        Deployment.Run(async cluster =>
        {
            var feeds = new Feeds { FailsFor = hasFailed ? "a" : null };
            var node = (await cluster.StartAsync(feeds.Add)).Node;
            await cluster.DelayAsync(120);
            Assert.Equal(hasFailed ? ["b"] : ["a", "b"], feeds.Running);

            feeds.IsPaused = true;
            await cluster.DelayAsync(120);
            feeds.FailsFor = null;
            await node.PauseJobAsync(Feeds.Name);
            await cluster.DelayAsync(10);
            await node.ResumeJobAsync(Feeds.Name);
            await node.RunJobAsync(Feeds.Name);
            await cluster.RollAsync(feeds.Add);
            await cluster.DelayAsync(300);
            Assert.Equal(["b"], feeds.Running);
            await cluster.AssertHealthyAsync();

            feeds.IsPaused = false;
            await cluster.DelayAsync(120);
            Assert.Equal(["a", "b"], feeds.Running);
            await cluster.AssertHealthyAsync();
        });

    private sealed class Feeds
    {
        public const string Name = "feed";

        public SortedSet<string> Running { get; } = new(StringComparer.Ordinal);

        public bool IsPaused { get; set; }

        public string? FailsFor { get; set; }

        public void Add(ElectionBuilder election)
        {
            election.Services.AddSingleton(this);
            election.AddPartitionedService<Feed>(
                (_, _) => Task.FromResult<IEnumerable<PartitionKey>>([new("a") { IsPaused = IsPaused }, new("b")]),
                options => options.Name = Name);
        }
    }

    private sealed class Feed(PartitionContext partition, Feeds feeds) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            if (feeds.FailsFor == partition.Key)
                throw new IOException("No route.");

            feeds.Running.Add(partition.Key);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken)
        {
            feeds.Running.Remove(partition.Key);
            return Task.CompletedTask;
        }
    }
}
