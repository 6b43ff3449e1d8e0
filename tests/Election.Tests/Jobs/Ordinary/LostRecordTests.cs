using AspireElection.Jobs;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests what a running node does about a store that has lost, or never received, a job's record.</summary>
public sealed class LostRecordTests
{
    [Theory]
    [InlineData(Nights.LeaderKey, "run")]
    [InlineData(Nights.LeaderKey, "backfill")]
    [InlineData("tenant", "run")]
    [InlineData("tenant", "run one")]
    [InlineData("tenant", "backfill")]
    public void A_served_request_is_not_repeated_if_only_the_records_are_lost(string key, string command) =>
        Deployment.Run(async cluster =>
        {
            var job = key == Nights.LeaderKey ? new Nights(cluster) : new Nights(cluster, key);
            var store = new InterceptedStore(cluster.Store);
            var node = (await cluster.StartAsync(job.Add, store: store)).Node;
            await job.UntilAsync(0, 60);
            await (command switch
            {
                "run" => node.RunJobAsync(Nights.Name),
                "run one" => node.RunPartitionAsync(Nights.Name, key),
                _ => node.RunOccurrenceAsync(Nights.Name, job[-5]),
            });
            await cluster.DelayAsync(60);
            await node.PauseJobAsync(Nights.Name);

            store.Hides = entry => entry.StartsWith(JobState.KeyPrefix + Nights.Name, StringComparison.Ordinal);
            store.Failure = new StoreUnavailableException("Restarting.");
            await cluster.DelayAsync(40);
            store.Failure = null;
            await cluster.DelayAsync(120);

            Assert.Equal(2, job.Starts.Count);
        });

    [Fact]
    public void A_backfill_whose_failure_was_not_recorded_is_repeated() => Deployment.Run(async cluster =>
    {
        var store = new InterceptedStore(cluster.Store);
        var job = new Nights(cluster) { Duration = TimeSpan.FromSeconds(2) };
        job.Fails = (_, _) => store.Failure is not null;
        var node = (await cluster.StartAsync(job.Add, store: store)).Node;
        await node.RunOccurrenceAsync(Nights.Name, job[-5]);
        await cluster.DelayAsync(1);

        store.Failure = new StoreUnavailableException("Restarting.");
        await cluster.DelayAsync(40);
        store.Failure = null;
        await cluster.DelayAsync(15);

        Assert.Equal([(Nights.LeaderKey, job[-5])], job.Bills);
    });

    [Fact]
    public void A_state_that_the_store_has_never_acknowledged_is_not_reported_as_lost() =>
        Deployment.Run(async cluster =>
        {
            var store = new InterceptedStore(cluster.Store)
            {
                OnWriteEntry = (_, _) => throw new StoreUnavailableException("Restarting."),
            };
            var replica = await cluster.StartAsync(new Nights(cluster).Add, store: store);
            store.Failure = new StoreUnavailableException("Restarting.");
            await cluster.DelayAsync(40);

            (store.Failure, store.OnWriteEntry) = (null, null);
            await cluster.DelayAsync(60);

            Assert.True(replica.Node.IsLeader);
            Assert.DoesNotContain(replica.Log, line => line.Contains("lost the job states", StringComparison.Ordinal));
        });
}
