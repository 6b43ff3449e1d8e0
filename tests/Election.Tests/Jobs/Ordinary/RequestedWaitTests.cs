using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;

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
    public void After_a_cancel_an_earlier_success_ends_the_wait(int cancelAfter) => Deployment.Run(async cluster =>
    {
        var node = await StartPairAsync(
            cluster, election => election.AddLeaderJob("warm", Daily, (_, token) => cluster.DelayAsync(30, token)));
        await cluster.DelayAsync(60);
        await node.Node.RunJobAsync("warm");
        var wait = node.Node.WaitForJobAsync("warm");

        await cluster.DelayAsync(cancelAfter);
        Assert.True(await node.Node.CancelJobAsync("warm"));
        await cluster.DelayAsync(10);

        Assert.True(wait.IsCompletedSuccessfully);
        Assert.Single(node.Log, line => line.Contains("the requested run of job 'warm' ended as canceled"));
    });

    [Fact]
    public void After_its_last_failure_the_wait_continues_until_a_later_success() => Deployment.Run(async cluster =>
    {
        var runs = 0;
        var node = await StartPairAsync(cluster, election => election.AddLeaderJob(
            "warm",
            JobSchedule.Every(TimeSpan.FromMinutes(10)),
            (_, _) => ++runs is 2 or 3 ? throw new IOException("No route.") : Task.CompletedTask,
            new JobRetry { MaxRetries = 1 }));
        await node.Node.RunJobAsync("warm");

        await node.Node.WaitForJobAsync("warm");

        Assert.Equal(4, runs);
        Assert.Single(node.Log, line => line.Contains("the requested run of job 'warm' ended as failed"));
    });

    [Fact]
    public void The_last_failure_of_a_requested_once_job_is_logged() => Deployment.Run(async cluster =>
    {
        var failure = Task.FromException(new IOException("No route."));
        var node = await StartPairAsync(
            cluster, e => e.AddLeaderJob("warm", JobSchedule.Once("v1"), (_, _) => failure, JobRetry.Never));
        await node.Node.RunJobAsync("warm");
        var wait = node.Node.WaitForJobAsync("warm");

        await cluster.DelayAsync(10);

        Assert.False(wait.IsCompleted);
        Assert.Single(node.Log, line => line.Contains("the requested run of job 'warm' ended as failed"));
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
