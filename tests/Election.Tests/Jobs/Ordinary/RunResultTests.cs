using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests when a run is canceled, and what it means if the job then returns.</summary>
public sealed class RunResultTests
{
    private static readonly JobSchedule Daily = JobSchedule.Every(TimeSpan.FromDays(1));

    [Theory]
    [InlineData("once", "interrupted done")]
    [InlineData("once without retries", "interrupted done")]
    [InlineData("recurring", "interrupted done")]
    [InlineData("recurring without retries", "interrupted")]
    [InlineData("stops its host", "done")]
    public void A_run_that_returns_in_a_handover_is_interrupted_unless_it_has_stopped_its_host(
        string kind, string expected) => Deployment.Run(async cluster =>
    {
        var starts = 0;
        var schedule = kind.Contains("once") ? JobSchedule.Once("v1") : Daily;
        var retry = kind.Contains("without retries") ? JobRetry.Never : JobRetry.Default;
        await cluster.StartAsync(Add);

        await cluster.RollAsync(Add);
        await cluster.DelayAsync(30);

        var runs = (await cluster.Replicas[0].StateAsync("import"))!.LastRuns;
        Assert.Equal(expected, string.Join(' ', runs.Select(run => run.Outcome)));
        Assert.Equal(runs.Count, starts);
        Assert.True(runs[0].ReturnedAfterCancellation);

        void Add(ElectionBuilder election) => election.AddLeaderJob("import", schedule, RunAsync, retry);

        async Task RunAsync(JobContext context, CancellationToken token)
        {
            if (++starts == 1 && kind == "stops its host")
                StopHost(context.Services);
            while (starts == 1 && !token.IsCancellationRequested)
                await cluster.DelayAsync(1, default);
        }
    });

    [Fact]
    public void A_run_that_stops_its_host_only_after_a_resignation_is_repeated() => Deployment.Run(async cluster =>
    {
        var starts = 0;
        var old = await cluster.StartAsync(Add);
        await cluster.StartAsync(Add);

        await old.Node.ResignAsync();
        await cluster.DelayAsync(30);

        Assert.Equal(2, starts);

        void Add(ElectionBuilder election) => election.AddLeaderJob("import", Daily, async (context, token) =>
        {
            if (++starts > 1)
                return;

            await Task.WhenAny(cluster.DelayAsync(999, token));
            StopHost(context.Services);
        });
    });

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public void A_versioned_step_that_returns_in_a_shutdown_is_repeated_unless_it_has_stopped_its_host(
        bool stopsHost, int expected) => Deployment.Run(async cluster =>
    {
        var (earlierStarts, starts) = (0, 0);
        var old = await cluster.StartAsync(Add);
        await Poll.UntilAsync(() => starts == 1, "the migration starts");

        await cluster.StopAsync(old);
        await (await cluster.StartAsync(Add)).WaitForAsync();

        Assert.Equal((1, expected), (earlierStarts, starts));

        void Add(ElectionBuilder election) => election.ListenFirst()
            .AddMigrations<IServiceScopeFactory>((_, _) => Task.FromResult(++earlierStarts), "v1")
            .AddMigrations<IServiceProvider>(MigrateAsync, "v1");

        async Task MigrateAsync(IServiceProvider services, CancellationToken token)
        {
            if (++starts == 1 && stopsHost)
                StopHost(services);
            await Task.WhenAny(cluster.DelayAsync(starts == 1 ? 999 : 0, token));
        }
    });

    [Fact]
    public void A_run_that_returns_after_its_time_limit_has_failed_and_waits_until_it_is_due_or_requested() =>
        Deployment.Run(async cluster =>
        {
            var starts = 0;
            await cluster.StartAsync(Add);
            await cluster.DelayAsync(60);
            await cluster.RollAsync(Add);
            await cluster.DelayAsync(60);

            var replica = cluster.Replicas[0];
            var state = (await replica.StateAsync("import"))!;
            Assert.Equal((1, LeaderJobStatus.Failed, null), (starts, state.Status, state.LastSuccess));
            Assert.Contains("failed: The run exceeded its time limit of 5 s", await Deployment.HealthOfAsync(replica));

            await replica.Node.RunJobAsync("import");
            await cluster.DelayAsync(60);
            Assert.Equal(2, starts);

            await cluster.DelayAsync(480);
            Assert.Equal((3, ""), (starts, await Deployment.HealthOfAsync(replica)));

            void Add(ElectionBuilder election) => election.AddLeaderJob(
                "import",
                JobSchedule.Every(TimeSpan.FromMinutes(10)),
                (_, _) => cluster.DelayAsync(++starts < 3 ? 6 : 1, default),
                new JobRetry { TimeLimit = TimeSpan.FromSeconds(5) });
        });

    [Fact]
    public void A_skip_reason_is_truncated_like_an_error() => Deployment.Run(async cluster =>
    {
        await cluster.StartAsync(election => election.AddLeaderJob(
            "import", Daily, (_, _) => Task.FromResult(JobOutcome.Skipped(new string('x', 100_000)))));

        Assert.InRange((await cluster.ReadLedgerAsync())["jobs/import"].Length, 4000, 5000);
    });

    [Theory]
    [InlineData(2, "done", 2)]
    [InlineData(60, "interrupted", 3)]
    public void With_FinishOnHandover_a_stop_cancels_the_run_only_shortly_before_the_drain_limit(
        int seconds, string outcome, int lasted) => Deployment.Run(async cluster =>
    {
        await cluster.StopAsync(await cluster.StartAsync(Add));

        var run = (await (await cluster.StartAsync(Add)).StateAsync("import"))!.LastRuns[0];
        Assert.Equal((outcome, lasted), (run.Outcome, (int)(run.DurationMs!.Value / 1000)));

        void Add(ElectionBuilder election) => election.AddLeaderJob(
            "import",
            JobSchedule.Once("v1"),
            (_, token) => cluster.DelayAsync(seconds, token),
            new JobRetry { FinishOnHandover = true });
    });

    [Fact]
    public void With_FinishOnHandover_a_lost_lease_cancels_the_run_immediately() => Deployment.Run(async cluster =>
    {
        CancellationToken stopping = default;
        var replica = await cluster.StartAsync(election => election.AddLeaderJob(
            "import",
            JobSchedule.Once("v1"),
            (_, token) => cluster.DelayAsync(60, stopping = token),
            new JobRetry { FinishOnHandover = true }));
        var (first, lost) = (stopping, replica.Node.Leadership!.Lost);

        cluster.Store.Wipe();
        await Poll.UntilAsync(() => lost.IsCancellationRequested, "the lease is lost");

        Assert.True(first.IsCancellationRequested);
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Work_that_a_finished_run_has_left_behind_is_canceled_with_the_term(bool hasLimit, bool finishes) =>
        Deployment.Run(async cluster =>
        {
            CancellationToken kept = default;
            var policy = new JobRetry
            {
                TimeLimit = hasLimit ? TimeSpan.FromSeconds(5) : null,
                FinishOnHandover = finishes,
            };
            var replica = await cluster.StartAsync(election => election.AddLeaderJob(
                "subscribe", JobSchedule.Once("v1"), (_, token) => Task.FromResult(kept = token), policy));
            await cluster.DelayAsync(10);
            Assert.False(kept.IsCancellationRequested);

            await replica.Node.ResignAsync();

            Assert.True(kept.IsCancellationRequested);
        });

    private static void StopHost(IServiceProvider services) =>
        services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
}
