using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests for which runs <c>OnJobFailed</c> is called, and that a callback harms nothing.</summary>
public sealed class FailureCallbackTests
{
    private readonly List<FailedRun> _failed = [];

    [Fact]
    public void A_run_is_reported_once_when_its_retries_are_used_up() => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster) { Retry = new() { MaxRetries = 2 } };
        job.Fails = (_, time) => time == job[0];
        await cluster.StartAsync(Reporting(job.Add));

        await job.UntilAsync(0, 25);
        Assert.Empty(_failed);
        await job.UntilAsync(0, 60);
        await cluster.RollAsync(Reporting(job.Add));
        await job.UntilAsync(1, 60);

        var run = Assert.Single(_failed);
        Assert.Equal((Nights.Name, null, job[0]), (run.Job, run.Key, run.ScheduledTime));
        Assert.Equal(Assert.IsType<IOException>(run.Exception).Message, run.Error);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_tenants_run_is_reported_when_the_next_night_replaces_it(bool afterDowntime) =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster, "a", "b");
            job.Fails = (key, time) => key == "b" && time == job[0];
            var first = await cluster.StartAsync(Reporting(job.Add));
            await job.UntilAsync(0, 3000);
            if (afterDowntime)
            {
                await cluster.StopAsync(first);
                await job.UntilAsync(2, 10);
                Assert.Empty(_failed);
                await cluster.StartAsync(Reporting(job.Add));
            }

            await job.UntilAsync(2, 120);

            var run = Assert.Single(_failed, run => run.MissedCount == 0);
            Assert.Equal(("b", job[0], afterDowntime), (run.Key, run.ScheduledTime, run.Exception is null));
            Assert.StartsWith("No route.", run.Error, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_interrupted_run_is_reported_only_if_it_is_not_repeated(bool repeats) =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster) { Retry = repeats ? JobRetry.Default : JobRetry.Never };
            await cluster.StartAsync(Reporting(job.Add));
            await job.UntilAsync(0, 1);

            await cluster.RollAsync(Reporting(job.Add));
            await job.UntilAsync(1, 60);

            List<DateTimeOffset> expected = repeats ? [] : [job[0]];
            Assert.Equal(expected, _failed.Select(run => run.ScheduledTime));
            Assert.All(_failed, run => Assert.Contains("interrupted", run.Error, StringComparison.Ordinal));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failure_that_its_leader_could_not_record_is_left_to_the_successor(bool repeats) =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster) { Retry = repeats ? new() { MaxRetries = 1 } : JobRetry.Never };
            job.Fails = (_, _) => job.Starts.Count <= 2;
            job.Duration = TimeSpan.FromSeconds(2);
            var store = new InterceptedStore(cluster.Store);
            await cluster.StartAsync(Reporting(job.Add), store: store);
            await cluster.StartAsync(Reporting(job.Add));
            await job.UntilAsync(0, repeats ? 4.5 : 1);

            store.Failure = new StoreUnavailableException("No route.");
            await job.UntilAsync(0, 120);
            store.Failure = null;

            Assert.Equal(repeats ? (1, 0) : (0, 1), (job.Bills.Count, _failed.Count));
        });

    [Fact]
    public void A_failed_run_is_reported_when_its_start_window_closes() => Deployment.Run(async cluster =>
    {
        var schedule = JobSchedule.Cron(cluster.DailyIn(2)).StartWithin(TimeSpan.FromMinutes(5));
        await cluster.StartAsync(Reporting(new Billing(cluster, schedule) { Manner = "fails" }.Add));

        await cluster.DelayAsync(600);

        Assert.Equal("No route.", Assert.Single(_failed).Error);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failed_retry_is_reported_again_but_an_interrupted_one_is_not(bool isBackfill) =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster);
            job.Fails = (_, time) => time == job[0];
            var node = (await cluster.StartAsync(Reporting(job.Add))).Node;
            await job.UntilAsync(1, 60);

            if (isBackfill)
                await node.RunOccurrenceAsync(Nights.Name, job[0]);
            else
                await node.RetryJobAsync(Nights.Name, job[0]);

            await cluster.RollAsync(Reporting(job.Add));
            await cluster.DelayAsync(60);

            Assert.Equal([job[0], job[0]], _failed.Select(run => run.ScheduledTime));
        });

    [Fact]
    public void A_canceled_run_and_a_periodic_run_that_a_handover_ends_are_not_reported() =>
        Deployment.Run(async cluster =>
        {
            var job = new Billing(cluster, JobSchedule.Every(TimeSpan.FromSeconds(2))) { Manner = "waits" };
            await cluster.StartAsync(Reporting(job.Add));
            await cluster.RollAsync(Reporting(job.Add));
            await job.UntilStartsAsync(2);

            await cluster.Replicas[0].Node.CancelJobAsync("bill");
            await job.UntilStartsAsync(3);

            Assert.Empty(_failed);
        });

    [Fact]
    public void Each_callback_has_a_scope_and_its_exception_is_logged() => Deployment.Run(async cluster =>
    {
        List<Tickets> scoped = [];
        var replica = await cluster.StartAsync(Reporting(election =>
        {
            election.Services.AddScoped<Tickets>();
            AddFailingJob(election).OnJobFailed((run, _) =>
            {
                scoped.Add(run.Services.GetRequiredService<Tickets>());
                throw new IOException("The help desk is down.");
            });
        }));

        await RunAsync(cluster, replica, times: 2);

        Assert.Equal((2, 2), (_failed.Count, scoped.Distinct().Count(tickets => tickets.IsDisposed)));
        await replica.UntilLoggedAsync("the OnJobFailed callback for the run of 'fail'");
    });

    [Fact]
    public void A_callback_that_hangs_delays_neither_jobs_nor_a_handover_nor_the_shutdown_for_long() =>
        Deployment.Run(async cluster =>
        {
            List<CancellationToken> calls = [];
            var leader = await cluster.StartAsync(election => AddFailingJob(election).OnJobFailed((_, token) =>
            {
                calls.Add(token);
                return new TaskCompletionSource().Task;
            }));
            var follower = await cluster.StartAsync(election => AddFailingJob(election));

            await RunAsync(cluster, leader, times: 3);
            Assert.Equal((3, 1), ((await leader.StateAsync("fail"))!.Runs, calls.Count));
            await cluster.DelayAsync(60);
            Assert.Equal([true, false], calls.Select(token => token.IsCancellationRequested));

            var stopping = cluster.StopAsync(leader);
            await cluster.DelayAsync(0.5);
            Assert.True(follower.Node.IsLeader);
            await cluster.DelayAsync(2);
            Assert.True(stopping.IsCompleted && calls[1].IsCancellationRequested);
            await leader.UntilLoggedAsync("before OnJobFailed has finished for 2 runs");
        });

    [Fact]
    public void A_full_queue_drops_further_runs_with_one_error_and_recovers() => Deployment.Run(async cluster =>
    {
        var released = new TaskCompletionSource();
        var replica = await cluster.StartAsync(
            Reporting(election => AddFailingJob(election).OnJobFailed((_, _) => released.Task)));
        var queue = replica.Node.Work.Workload.Context!.Failures!;

        for (var count = 0; count < FailureQueue.Capacity + 5; count++)
            queue.Add(new("fail", null, cluster.Now, "No route.", null));
        released.SetResult();
        await cluster.DelayAsync(1);
        await RunAsync(cluster, replica, times: 1);

        Assert.Equal(FailureQueue.Capacity + 1, _failed.Count);
        Assert.Single(replica.Log, line => line.Contains("not called for further runs", StringComparison.Ordinal));
    });

    private static ElectionBuilder AddFailingJob(ElectionBuilder election) =>
        election.AddLeaderJob("fail", JobSchedule.Manual, (_, _) => throw new IOException("No route."), JobRetry.Never);

    private static async Task RunAsync(Deployment cluster, Replica replica, int times)
    {
        for (var run = 0; run < times; run++)
        {
            await replica.Node.RunJobAsync("fail");
            await cluster.DelayAsync(1);
        }
    }

    private Action<ElectionBuilder> Reporting(Action<ElectionBuilder> add) => election =>
    {
        add(election);
        election.OnJobFailed((run, _) =>
        {
            _failed.Add(run);
            return Task.CompletedTask;
        });
    };

    private sealed class Tickets : IDisposable
    {
        public bool IsDisposed { get; private set; }

        public void Dispose() => IsDisposed = true;
    }
}
