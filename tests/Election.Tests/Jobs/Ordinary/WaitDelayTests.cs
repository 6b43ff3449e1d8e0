using AspireElection.Jobs;
using AspireElection.Tests.Partitions.Tenants;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>How long <c>WaitForJobAsync</c> outlasts the run that it waits for.</summary>
public sealed class WaitDelayTests
{
    [Theory]
    [InlineData(0.01, 0.03)]
    [InlineData(3600, 3600.26)]
    public void A_wait_returns_soon_after_a_short_or_long_run(double seconds, double limit) =>
        Deployment.Run(async cluster =>
        {
            var replica = await cluster.StartAsync(election =>
                election.AddLeaderJob("report", JobSchedule.Manual, (_, token) => cluster.DelayAsync(seconds, token)));

            Assert.InRange(await TimeRunAsync(cluster, replica.Node, "report"), seconds, limit);
        });

    [Fact]
    public void A_wait_returns_soon_after_the_short_runs_of_all_tenants() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a", "b") { Schedule = JobSchedule.Manual, SecondsFor = _ => 0.01 };
        var replica = await cluster.StartAsync(job.AddForEachTenant);
        await cluster.DelayAsync(30);

        Assert.InRange(await TimeRunAsync(cluster, replica.Node, Invoices.Name), 0.01, 0.03);
        Assert.Equal("a+ b+", job.Bills);
    });

    private static async Task<double> TimeRunAsync(Deployment cluster, Candidate node, string job)
    {
        var startedAt = cluster.Now;
        await node.RunJobAsync(job);
        await node.WaitForJobAsync(job);
        return (cluster.Now - startedAt).TotalSeconds;
    }
}
