using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests when a run is canceled, and what it means if the job then returns.</summary>
public sealed class RunResultTests
{
    [Theory]
    [InlineData("once", 2)]
    [InlineData("never", 1)]
    [InlineData("stops its host", 1)]
    [InlineData("time limit", 1)]
    [InlineData("recurring", 1)]
    public void A_return_after_a_cancellation_is_marked_and_only_an_interrupted_Once_job_is_repeated(
        string kind, int expected) => Deployment.Run(async cluster =>
    {
        var starts = 0;
        var schedule = kind == "recurring" ? JobSchedule.Every(TimeSpan.FromDays(1)) : JobSchedule.Once("v1");
        var retry = kind == "never" ? JobRetry.Never
            : new JobRetry { TimeLimit = kind == "time limit" ? TimeSpan.FromSeconds(1) : null };
        var old = await cluster.StartAsync(Add);

        await cluster.RollAsync(Add);
        await cluster.DelayAsync(30);

        Assert.Equal(expected, starts);
        Assert.True((await cluster.Replicas[0].StateAsync("import"))!.LastRuns[0].ReturnedAfterCancellation);
        Assert.Single(old.Log, line => line.Contains("ThrowIfCancellationRequested"));

        void Add(ElectionBuilder election) => election.AddLeaderJob("import", schedule, RunAsync, retry);

        async Task RunAsync(JobContext context, CancellationToken token)
        {
            if (++starts == 1 && kind == "stops its host")
                context.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
            while (starts == 1 && !token.IsCancellationRequested)
                await cluster.DelayAsync(1, default);
        }
    });

    [Fact]
    public void A_versioned_migration_that_returns_after_a_cancellation_does_not_run_twice() =>
        Deployment.Run(async cluster =>
        {
            var starts = 0;
            var old = await cluster.StartAsync(Add);
            await Poll.UntilAsync(() => starts == 1, "the migration starts");

            await cluster.StopAsync(old);
            await (await cluster.StartAsync(Add)).WaitForAsync();

            Assert.Equal(1, starts);
            Assert.Single(old.Log, line => line.Contains("keeps its result"));

            void Add(ElectionBuilder election) => election.AddMigrations<IServiceProvider>(
                (_, token) => Task.WhenAny(cluster.DelayAsync(++starts == 1 ? 999 : 0, token)), "v1");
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
}
