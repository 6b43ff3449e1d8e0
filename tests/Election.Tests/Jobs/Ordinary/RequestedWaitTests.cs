using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary><c>WaitForJobAsync</c> after <c>RunJobAsync</c>, on a follower.</summary>
public sealed class RequestedWaitTests
{
    private static readonly JobSchedule Daily = JobSchedule.Every(TimeSpan.FromDays(1));

    [Theory]
    [InlineData(86_400, 60)]
    [InlineData(86_400, 3)]
    [InlineData(1, 63)]
    public void The_first_wait_needs_a_run_that_starts_after_the_request(int period, int requestAt) =>
        Deployment.Run(async cluster =>
        {
            var loadedSince = DateTimeOffset.MinValue;
            var schedule = JobSchedule.Every(TimeSpan.FromSeconds(period));
            var node = await StartPairAsync(cluster, e => e.AddLeaderJob("warm", schedule, LoadAsync));
            await cluster.DelayAsync(requestAt);

            var requestedAt = cluster.Now;
            await node.Node.RunJobAsync("warm");
            await node.Node.WaitForJobAsync("warm");

            Assert.InRange(loadedSince, requestedAt, requestedAt.AddSeconds(11));
            var waitedAt = cluster.Now;
            await node.Node.WaitForJobAsync("warm");
            Assert.Equal(waitedAt, cluster.Now);

            async Task LoadAsync(JobContext run, CancellationToken token)
            {
                var startedAt = cluster.Now;
                await cluster.DelayAsync(10, token);
                loadedSince = startedAt;
            }
        });

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void The_wait_throws_if_the_requested_run_is_canceled(int cancelAfter) => Deployment.Run(async cluster =>
    {
        var node = await StartPairAsync(
            cluster, election => election.AddLeaderJob("warm", Daily, (_, token) => cluster.DelayAsync(30, token)));
        await cluster.DelayAsync(60);
        await node.Node.RunJobAsync("warm");
        var wait = node.Node.WaitForJobAsync("warm");

        await cluster.DelayAsync(cancelAfter);
        Assert.True(await node.Node.CancelJobAsync("warm"));
        await cluster.DelayAsync(10);

        Assert.True(wait.IsCompleted);
        Assert.Contains("was canceled", (await Assert.ThrowsAsync<InvalidOperationException>(() => wait)).Message);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_the_last_failure_waits_throw_until_another_run_has_succeeded(bool isOnce) =>
        Deployment.Run(async cluster =>
        {
            var runs = 0;
            var node = await StartPairAsync(cluster, election => election.AddLeaderJob(
                "warm",
                isOnce ? JobSchedule.Once("v1") : Daily,
                (_, _) => ++runs is 2 or 3 ? throw new IOException("No route.") : Task.CompletedTask,
                new JobRetry { MaxRetries = 1 }));
            await node.Node.RunJobAsync("warm");

            var error = await Assert.ThrowsAsync<InvalidOperationException>(() => node.WaitForAsync("warm"));
            Assert.Equal(3, runs);
            Assert.EndsWith("Its error was: No route.", error.Message);
            await Assert.ThrowsAsync<InvalidOperationException>(() => node.WaitForAsync("warm"));

            await cluster.Replicas[0].Node.RunJobAsync("warm");
            await cluster.DelayAsync(5);
            await node.WaitForAsync("warm");
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_handover_ends_the_wait_only_if_the_requested_run_is_not_repeated(bool repeats) =>
        Deployment.Run(async cluster =>
        {
            var retry = repeats ? JobRetry.Default : JobRetry.Never;
            var node = await StartPairAsync(
                cluster, e => e.AddLeaderJob("warm", Daily, (_, token) => cluster.DelayAsync(30, token), retry));
            await cluster.DelayAsync(60);
            await node.Node.RunJobAsync("warm");
            var wait = node.Node.WaitForJobAsync("warm");
            await cluster.DelayAsync(10);

            await cluster.StopAsync(cluster.Replicas[0]);
            await cluster.DelayAsync(60);

            Assert.Equal(repeats ? TaskStatus.RanToCompletion : TaskStatus.Faulted, wait.Status);
        });

    [Fact]
    public void The_wait_does_not_throw_for_a_later_run_if_the_requested_one_has_succeeded() =>
        Deployment.Run(async cluster =>
        {
            var runs = 0;
            var node = await StartPairAsync(cluster, election => election.AddLeaderJob(
                "warm",
                JobSchedule.Every(TimeSpan.FromMinutes(1)),
                (_, _) => ++runs == 3 ? throw new IOException("No route.") : Task.CompletedTask,
                JobRetry.Never));
            await node.Node.RunJobAsync("warm");
            await cluster.DelayAsync(90);

            await node.WaitForAsync("warm");

            Assert.Equal(4, runs);
        });

    [Fact]
    public void The_wait_throws_although_the_history_still_ends_with_an_earlier_success() =>
        Deployment.Run(async cluster =>
        {
            var runs = 0;
            var store = new InterceptedStore(cluster.Store);
            var node = await cluster.StartAsync(
                election => election.AddLeaderJob(
                    "warm",
                    Daily,
                    (_, _) => ++runs == 2 ? throw new IOException("No route.") : Task.CompletedTask,
                    JobRetry.Never),
                store: store);
            store.WriteWaitsFor = (key, token) => cluster.DelayAsync(key == "jobs/warm/runs" ? 20 : 0, token);
            await node.Node.RunJobAsync("warm");
            var wait = node.Node.WaitForJobAsync("warm");

            await cluster.DelayAsync(10);

            Assert.Equal(TaskStatus.Faulted, wait.Status);
        });

    [Fact]
    public void A_wait_for_requested_migrations_returns_after_they_have_run_again() => Deployment.Run(async cluster =>
    {
        var runs = 0;
        var node = await cluster.StartAsync(election => election.AddMigrations<IServiceProvider>(async (_, token) =>
        {
            await cluster.DelayAsync(10, token);
            runs++;
        }));
        await node.Node.WaitForJobAsync("migrations");

        await node.Node.RunJobAsync("migrations");
        await node.Node.WaitForJobAsync("migrations");

        Assert.Equal(2, runs);
    });

    private static async Task<Replica> StartPairAsync(Deployment cluster, Action<ElectionBuilder> add)
    {
        await cluster.StartAsync(add);
        return await cluster.StartAsync(add);
    }
}
