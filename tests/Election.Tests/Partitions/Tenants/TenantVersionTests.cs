using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Partitions.Tenants;

/// <summary>Tests a run-once job for each tenant while two builds have different versions of it.</summary>
public sealed class TenantVersionTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_wait_names_the_other_build_and_continues_until_its_own_version_has_succeeded(bool requestsRun) =>
        Deployment.Run(async cluster =>
        {
            var old = await StartAsync(cluster, "1", "a", "b");
            await old.WaitForAsync(Invoices.Name);
            var next = await StartAsync(cluster, "2", "a", "b");
            await cluster.DelayAsync(60);
            if (requestsRun)
                await next.Node.RunPartitionAsync(Invoices.Name, await FindKeyAsync(old));

            var waiting = next.Node.WaitForJobAsync(Invoices.Name);
            await next.UntilLoggedAsync("owned by another build, which has version '1' instead of '2'");
            await cluster.DelayAsync(60);
            Assert.False(waiting.IsCompleted);

            await old.Host.StopAsync();
            await waiting;
        });

    [Fact]
    public void A_wait_throws_if_another_build_serves_the_request_after_its_own_version_has_succeeded() =>
        Deployment.Run(async cluster =>
        {
            var next = await StartAsync(cluster, "2", "a", "b");
            await next.WaitForAsync(Invoices.Name);
            var old = await StartAsync(cluster, "1", "a", "b");
            await cluster.DelayAsync(60);

            await next.Node.RunPartitionAsync(Invoices.Name, await FindKeyAsync(old));

            var error = await Assert.ThrowsAsync<InvalidOperationException>(() => next.WaitForAsync(Invoices.Name));
            Assert.Contains("was served by a build with version '1'", error.Message, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(2)]
    [InlineData(70)]
    public void The_job_is_done_only_when_every_tenant_has_the_version_of_the_build(int count) =>
        Deployment.Run(async cluster =>
        {
            string[] tenants = [.. Enumerable.Range(10, count).Select(number => $"t{number}")];
            var old = await StartAsync(cluster, "1", tenants);
            await old.WaitForAsync(Invoices.Name);
            var next = await StartAsync(cluster, "2", tenants);
            var withoutJob = await cluster.StartAsync(_ => { });
            await cluster.DelayAsync(120);

            Assert.Equal(LeaderJobStatus.Done, await ReadStatusAsync(old));
            Assert.Equal(LeaderJobStatus.Waiting, await ReadStatusAsync(next));
            Assert.Equal(LeaderJobStatus.Waiting, await ReadStatusAsync(withoutJob));

            await old.Host.StopAsync();
            await next.WaitForAsync(Invoices.Name);
            Assert.Equal(LeaderJobStatus.Done, await ReadStatusAsync(next));
            Assert.Equal(LeaderJobStatus.Done, await ReadStatusAsync(withoutJob));
        });

    private static Task<Replica> StartAsync(Deployment cluster, string version, params string[] tenants) =>
        cluster.StartAsync(new Invoices(cluster, tenants) { Schedule = JobSchedule.Once(version) }.AddForEachTenant);

    private static async Task<string> FindKeyAsync(Replica owner) =>
        (await owner.Node.GetPartitionsAsync(Invoices.Name)).Partitions.First(each => each.Owner == owner.Node.Id).Key;

    private static async Task<LeaderJobStatus> ReadStatusAsync(Replica replica) =>
        (await replica.Node.GetJobsAsync()).Single(job => job.Job == Invoices.Name).Status;
}
