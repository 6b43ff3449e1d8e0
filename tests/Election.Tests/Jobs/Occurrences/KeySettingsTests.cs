using AspireElection.Tests.Jobs.Ordinary;
using static AspireElection.Tests.Jobs.Occurrences.Tenants;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>Tests when the occurrences of a tenant with a time zone or a pause run.</summary>
public sealed class KeySettingsTests
{
    private const string Key = "tenant";

    [Theory]
    [InlineData(true, new[] { 0.0, 1, 2, 3 })]
    [InlineData(false, new[] { 0.0, 3 })]
    public void A_paused_key_is_like_a_paused_job(bool runsEveryOccurrence, double[] expected) =>
        Deployment.Run(async cluster =>
        {
            var job = new Tenants(cluster, Key, "other") { RunsEveryOccurrence = runsEveryOccurrence };
            await job.StartAsync();
            await job.UntilAsync(0.5);

            job.Keys[0] = new(Key) { IsPaused = true };
            await job.UntilAsync(1.5);
            await job.RollAsync();
            await job.UntilAsync(2.5);
            Assert.Equal([0], job.BillsOf(Key));
            Assert.Equal("", await Deployment.HealthOfAsync(cluster.Replicas[0]));

            job.Keys[0] = new(Key);
            await job.UntilAsync(3.5);

            Assert.Equal(expected, job.BillsOf(Key));
            Assert.Equal(Nights(0, 3), job.BillsOf("other"));
            Assert.Equal(Nights(0, 3).Except(expected), await job.UnfinishedAsync());
            Assert.Empty(job.Reports);
        });

    [Fact]
    public void An_unknown_zone_holds_back_only_its_key_until_it_is_corrected() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster, Key, "other") { RunsEveryOccurrence = true };
        await job.StartAsync();
        await job.UntilAsync(0.5);

        job.Keys[0] = new(Key) { TimeZone = "Europe/Atlantis" };
        await job.UntilAsync(2.5);
        Assert.Equal([0], job.BillsOf(Key));
        Assert.Equal(Nights(0, 2), job.BillsOf("other"));
        Assert.Equal(2, (await job.StateAsync()).OwedCount);
        Assert.Contains("Atlantis", await Deployment.HealthOfAsync(cluster.Replicas[0]), StringComparison.Ordinal);
        Assert.Single(cluster.Replicas[0].Log, line => line.Contains("for this key", StringComparison.Ordinal));

        job.Keys[0] = new(Key) { TimeZone = "Europe/Berlin" };
        await job.UntilAsync(3.5);

        Assert.Equal(Nights(0, 3), job.BillsOf(Key));
        Assert.Equal("", await Deployment.HealthOfAsync(cluster.Replicas[0]));
    });

    [Fact]
    public void A_leader_job_that_becomes_partitioned_keeps_each_tenants_next_date() => Deployment.Run(async cluster =>
    {
        var leader = new Tenants(cluster) { RunsEveryOccurrence = true };
        var job = new Tenants(cluster, "east", "west") { RunsEveryOccurrence = true };
        job.Keys[0] = new("east") { TimeZone = "Etc/GMT-9" };
        job.Keys[1] = new("west") { TimeZone = "Etc/GMT+2" };
        leader.Expression = job.Expression = $"{job[0].Minute} {job[0].Hour} * * *";
        await leader.StartAsync();
        await leader.UntilAsync(0.5);

        await job.RollAsync();
        await job.UntilAsync(15.5);

        Assert.Equal([0], leader.BillsOf());
        Assert.Equal([("east", 24 - 9)], job.Bills);
    });
}
