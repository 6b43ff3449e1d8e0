using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Partitions.Tenants;

/// <summary>Tests <c>WaitForJobAsync</c> for a job that runs for each tenant.</summary>
public sealed class TenantWaitTests
{
    [Fact]
    public void A_wait_returns_when_every_tenant_on_any_node_has_succeeded() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a", "b", "c") { SecondsFor = tenant => tenant == "b" ? 30 : 1 };
        await cluster.StartAsync(job.AddForEachTenant);
        var replica = await cluster.StartAsync(job.AddForEachTenant);

        await replica.Node.WaitForJobAsync(Invoices.Name);
        Assert.Equal("a0 b0 c0", job.Bills);

        await replica.Node.RunJobAsync(Invoices.Name);
        await replica.Node.WaitForJobAsync(Invoices.Name);
        Assert.Equal("a0 b0 c0 a+ b+ c+", job.Bills);
    });

    [Fact]
    public void A_wait_follows_only_the_tenant_that_was_requested() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a", "b") { Schedule = JobSchedule.Manual };
        var node = (await cluster.StartAsync(job.AddForEachTenant)).Node;

        foreach (var bills in (string[])["b+", "b+ b+"])
        {
            await node.RunPartitionAsync(Invoices.Name, "b");
            await node.WaitForJobAsync(Invoices.Name);
            Assert.Equal(bills, job.Bills);
        }
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_wait_throws_if_a_requested_tenant_fails_for_good(bool runsAll) => Deployment.Run(async cluster =>
    {
        var job = new Nights(cluster, "a", "b") { Retry = JobRetry.Never, Fails = (key, _) => key == "b" };
        var node = (await cluster.StartAsync(job.Add)).Node;

        await (runsAll ? node.RunJobAsync(Nights.Name) : node.RunPartitionAsync(Nights.Name, "b"));
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => node.WaitForJobAsync(Nights.Name));

        Assert.Matches("partition 'b' .* failed, .* No route", error.Message);
        await node.RunPartitionAsync(Nights.Name, "a");
        await node.WaitForJobAsync(Nights.Name);
    });

    [Fact]
    public void A_wait_ends_when_the_last_unfinished_tenant_is_removed() => Deployment.Run(async cluster =>
    {
        var job = new Invoices(cluster, "a", "b") { FailsFor = "b" };
        var waiting = (await cluster.StartAsync(job.AddForEachTenant)).Node.WaitForJobAsync(Invoices.Name);
        await job.UntilAsync(0, 30);
        Assert.False(waiting.IsCompleted);

        job.Tenants = ["a"];

        await waiting;
    });

    [Fact]
    public void A_wait_before_the_hosts_start_throws_instead_of_hanging() => Deployment.Run(async cluster =>
    {
        var node = cluster.Build(new Invoices(cluster, "a").AddForEachTenant).Node;

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => node.WaitForJobAsync(Invoices.Name));

        Assert.Contains("after 'await app.StartAsync()'", error.Message, StringComparison.Ordinal);
    });
}
