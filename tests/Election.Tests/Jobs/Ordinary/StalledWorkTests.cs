using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests that stalled work is reported with its reason, and only until it recovers.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class StalledWorkTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Work_that_the_leader_lacks_is_logged_within_a_minute_and_reported_after_fifteen(bool leaderMigrates) =>
        Deployment.Run(async cluster =>
        {
            var api = await cluster.StartAsync(election => _ = leaderMigrates ? election.AddStep(() => { }) : null);
            var (worker, standby) = (await cluster.StartAsync(Add), await cluster.StartAsync(Add, "Standby=true"));

            await cluster.DelayAsync(59);
            var warning = Assert.Single(worker.Log, line => line.Contains("'QueueReader'"));
            Assert.Matches("rollout.*one election name per project", warning);
            Assert.Equal(!leaderMigrates, warning.Contains("Observer", StringComparison.Ordinal));
            await cluster.DelayAsync(13 * 60);
            await cluster.AssertHealthyAsync();

            await cluster.DelayAsync(2 * 60);
            await cluster.AssertReportedAsync(worker, "'QueueReader' runs nowhere");
            await cluster.AssertReportedAsync(worker, "'report' is overdue");
            Assert.Equal("", await Deployment.HealthOfAsync(standby));

            await cluster.StopAsync(api);
            await cluster.DelayAsync(10);
            await cluster.AssertHealthyAsync();

            static void Add(ElectionBuilder election) => election
                .AddHostedService(_ => new QueueReader(token => Task.Delay(Timeout.Infinite, token)))
                .AddJob("report", JobSchedule.Every(TimeSpan.FromMinutes(1)), () => { });
        });

    [Theory]
    [InlineData("report")]
    [InlineData("QueueReader")]
    public void Work_that_only_the_leader_has_disabled_is_reported_like_work_that_it_lacks(string name) =>
        Deployment.Run(async cluster =>
        {
            var disabled = $"Jobs:{name}:Enabled=false";
            var web = await cluster.StartAsync(Add, disabled);
            var (otherWeb, worker) = (await cluster.StartAsync(Add, disabled), await cluster.StartAsync(Add));

            await cluster.DelayAsync(59);
            Assert.Single(worker.Log, line => line.Contains($"no node runs '{name}'") && line.Contains("disabled"));
            await cluster.DelayAsync(15 * 60);
            await cluster.AssertReportedAsync(worker, $"'{name}' runs nowhere");
            Assert.Equal("", await Deployment.HealthOfAsync(web) + await Deployment.HealthOfAsync(otherWeb));

            await cluster.StopAsync(otherWeb);
            await cluster.StopAsync(web);
            await cluster.DelayAsync(10);
            await cluster.AssertHealthyAsync();

            static void Add(ElectionBuilder election) => election
                .AddHostedService(_ => new QueueReader(token => Task.Delay(Timeout.Infinite, token)))
                .AddJob("report", JobSchedule.Every(TimeSpan.FromMinutes(1)), () => { });
        });

    [Fact]
    public void A_service_that_a_Once_job_holds_back_is_reported_after_a_minute() => Deployment.Run(async cluster =>
    {
        var replica = await cluster.StartAsync(election => election
            .AddHostedService(_ => new QueueReader(token => Task.Delay(Timeout.Infinite, token)))
            .AddLeaderJob("backfill", JobSchedule.Once("v1"), (_, token) => cluster.DelayAsync(100, token)));

        await cluster.DelayAsync(55);
        await cluster.AssertHealthyAsync();
        await cluster.DelayAsync(15);
        await cluster.AssertReportedAsync(replica, "'QueueReader' has not started, because the Once job 'backfill'");
        await cluster.DelayAsync(35);
        await cluster.AssertHealthyAsync();
    });

    [Fact]
    public void A_Once_job_behind_a_canceled_one_is_reported_until_that_has_run() => Deployment.Run(async cluster =>
    {
        var replica = await cluster.StartAsync(election => election
            .AddLeaderJob("seed", JobSchedule.Once("v1"), (_, token) => cluster.DelayAsync(20, token))
            .AddJob("index", JobSchedule.Once("v1"), () => { }));
        await cluster.DelayAsync(5);

        await replica.Node.CancelJobAsync("seed");
        await cluster.DelayAsync(70);
        await cluster.AssertReportedAsync(replica, "'index' has not started, because the Once job 'seed' before it");

        await replica.Node.RunJobAsync("seed");
        await cluster.DelayAsync(40);
        await cluster.AssertHealthyAsync();
    });

    [Theory]
    [InlineData(true, "may continue on another node")]
    [InlineData(false, "no problem any more")]
    public void A_failing_partition_is_logged_as_recovered_only_if_it_has_not_moved(bool moves, string expected) =>
        Deployment.Run(async cluster =>
        {
            var isBroken = true;
            var replica = await cluster.StartAsync(election => election.AddPartitionedJob(
                "bill",
                JobSchedule.Every(TimeSpan.FromHours(1)),
                1,
                (_, _) => isBroken ? throw new IOException("No route.") : Task.CompletedTask));
            await replica.UntilLoggedAsync("of this node's partitions failed");

            replica.Node.Standby = isBroken = moves;
            await cluster.StartAsync(election => election.AddPartitionedJob(
                "bill", JobSchedule.Every(TimeSpan.FromHours(1)), 1, (_, _) => throw new IOException("No route.")));
            await cluster.DelayAsync(60);

            var line = Assert.Single(replica.Log, line => line.Contains("any more") || line.Contains("may continue"));
            Assert.Contains(expected, line);
        });

    [Fact]
    public void The_log_of_a_failed_run_has_the_time_that_a_retry_needs() => Deployment.Run(async cluster =>
    {
        var replica = await cluster.StartAsync(election => election.AddLeaderJob(
            "nightly", JobSchedule.Cron(cluster.DailyIn(2)), (_, _) => throw new IOException(), JobRetry.Never));
        await cluster.DelayAsync(130);

        var line = Assert.Single(replica.Log, line => line.Contains("failed in term"));
        var time = DateTimeOffset.Parse(line.Split("scheduled time: ")[1].TrimEnd(')'), formatProvider: null);
        Assert.True(await replica.Node.RetryJobAsync("nightly", time));
    });

    [Fact]
    public void A_background_job_waits_for_earlier_Once_jobs_and_holds_nothing_back() => Deployment.Run(async cluster =>
    {
        List<string> started = [];
        await cluster.StartAsync(election => election
            .AddLeaderJob("seed", JobSchedule.Once("v1"), (_, token) => RunAsync("seed", 10, token))
            .AddLeaderJob("backfill", JobSchedule.Once("v1").InBackground(), (_, t) => RunAsync("backfill", 999, t))
            .AddLeaderJob("index", JobSchedule.Once("v1"), (_, token) => RunAsync("index", 0, token))
            .AddHostedService(_ => new QueueReader(token => RunAsync("reader", 999, token))));

        Assert.Equal(["seed"], started);
        await cluster.DelayAsync(120);
        Assert.Equal(["backfill", "index", "reader", "seed"], started.Order());
        await cluster.AssertHealthyAsync();

        Task RunAsync(string name, int seconds, CancellationToken token)
        {
            started.Add(name);
            return cluster.DelayAsync(seconds, token);
        }
    });

    [Theory]
    [InlineData(15, true)]
    [InlineData(130, false)]
    public void A_service_is_failing_after_three_early_failures_until_it_clearly_outlasts_them(
        int seconds, bool isFailing) => Deployment.Run(async cluster =>
    {
        var attempts = 0;
        var replica = await cluster.StartAsync(election => election.AddHostedService(_ => new QueueReader(async token =>
        {
            await cluster.DelayAsync(++attempts <= 3 ? seconds : 10_000, token);
            throw new IOException("No route.");
        })));

        await cluster.DelayAsync(seconds * 2.5);
        await cluster.AssertHealthyAsync();
        await cluster.DelayAsync(seconds * 2);
        await (isFailing ? cluster.AssertReportedAsync(replica, "No route.") : cluster.AssertHealthyAsync());
        await cluster.DelayAsync(30);
        await cluster.AssertHealthyAsync();
    });

    [Fact]
    public void A_job_keeps_its_last_error_during_a_retry() => Deployment.Run(async cluster =>
    {
        var replica = await cluster.StartAsync(e => e.AddLeaderJob("export", JobSchedule.Once("v1"), async (_, token) =>
        {
            await cluster.DelayAsync(15, token);
            throw new IOException("No route.");
        }));

        await cluster.DelayAsync(20);

        var state = (await replica.StateAsync("export"))!;
        Assert.Equal((LeaderJobStatus.Running, "No route."), (state.Status, state.LastError));
    });

    [Fact]
    public void A_hung_run_keeps_its_turn_and_is_reported_with_its_key_and_the_waiting_runs() =>
        Deployment.Run(async cluster =>
        {
            var end = new TaskCompletionSource();
            var replica = await cluster.StartAsync(election => election.AddPartitionedJob(
                "import",
                JobSchedule.Every(TimeSpan.FromSeconds(2)),
                4,
                (context, _) => context.Partition!.Key == "2" ? end.Task : Task.CompletedTask,
                options => options.MaxConcurrentRuns = 1,
                new JobRetry { TimeLimit = TimeSpan.FromSeconds(2) }));

            await cluster.DelayAsync(20);
            await cluster.AssertReportedAsync(replica, "beyond its time limit for '2'");
            await cluster.AssertReportedAsync(replica, "3 runs wait");
            end.SetResult();
            await cluster.DelayAsync(5);
            await cluster.AssertHealthyAsync();
        });

    [Fact]
    public void A_manual_job_is_reported_although_new_requests_replace_its_retries() => Deployment.Run(async cluster =>
    {
        var replica = await cluster.StartAsync(e => e.AddLeaderJob("export", JobSchedule.Manual, async (_, token) =>
        {
            await cluster.DelayAsync(15, token);
            throw new IOException("No route.");
        }));

        for (var request = 0; request < 8; request++)
        {
            await replica.Node.RunJobAsync("export");
            await cluster.DelayAsync(10);
        }

        await cluster.AssertReportedAsync(replica, "No route.");
    });

    [Fact]
    public void Jobs_with_nothing_to_do_are_neither_blocked_nor_lost_during_a_backfill() =>
        Deployment.Run(async cluster =>
        {
            var replica = await cluster.StartAsync(election => election
                .AddJob("seed", JobSchedule.Once("v1"), () => { })
                .AddLeaderJob("backfill", JobSchedule.Once("v1"), (_, token) => cluster.DelayAsync(100, token))
                .AddJob("export", JobSchedule.Manual, () => { }));

            await replica.Node.ResignAsync();
            await cluster.DelayAsync(150);

            Assert.DoesNotContain(replica.Log, line => line.Contains("not started") || line.Contains("job states"));
        });

    [Fact]
    public void A_failing_key_source_is_reported() => Deployment.Run(async cluster =>
    {
        var replica = await cluster.StartAsync(election => election.AddPartitionedJob(
            "import", JobSchedule.Manual, (_, _) => throw new IOException("No route."), (_, _) => Task.CompletedTask));

        await cluster.DelayAsync(20);

        await cluster.AssertReportedAsync(replica, "No route.");
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_loss_of_the_job_states_an_error_names_the_job_and_its_interrupted_run_is_repeated(
        bool leadsAgain) => Deployment.Run(async cluster =>
    {
        var (starts, nightly) = (0, JobSchedule.Cron(cluster.DailyIn(2)));
        var first = await cluster.StartAsync(Add);
        if (!leadsAgain)
            await cluster.StartAsync(Add);
        await cluster.DelayAsync(130);

        cluster.Store.Wipe();
        await Poll.UntilAsync(() => first.Log.Any(line => line.Contains("lost")), "the lease is lost");
        first.Node.Standby = !leadsAgain;
        await cluster.DelayAsync(60);

        Assert.Equal(2, starts);
        Assert.Single(first.Log, line => line.Contains("lost the job states of 'nightly'"));

        void Add(ElectionBuilder election) =>
            election.AddLeaderJob("nightly", nightly, (_, token) => cluster.DelayAsync(++starts == 1 ? 999 : 0, token));
    });

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_lost_leader_counts_as_a_failover_unless_the_store_was_unavailable(bool isOutage, int failovers) =>
        Deployment.Run(async cluster =>
        {
            var store = new InterceptedStore(cluster.Store);
            await cluster.StartAsync(_ => { }, store: store);
            if (!isOutage)
                await cluster.StartAsync(_ => { });

            store.Failure = new StoreUnavailableException("Down.");
            await cluster.DelayAsync(40);
            store.Failure = null;
            await cluster.DelayAsync(30);

            Assert.Equal(1, cluster.Measure("election.is_leader"));
            Assert.Equal(failovers, cluster.Measure("election.failovers"));
        });
}
