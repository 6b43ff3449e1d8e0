using AspireElection.Partitions;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Partitions;

/// <summary>Runs <c>samples/Outbox</c> as three processes.</summary>
[Suite(TestSuite.Faults)]
public sealed class OutboxTests
{
    [Theory]
    [InlineData("postgres", 1, 1)]
    [InlineData("postgres", 2, 3)]
    [InlineData("redis", 3, 3)]
    public async Task Every_message_is_relayed_once_and_in_order_through_kills_freezes_and_rolling_updates(
        string store, int seed, int rounds)
    {
        await using var postgres = new PostgresServer();
        await using var redis = store == "redis" ? new RedisServer() : null;
        await Task.WhenAll(postgres.StartAsync(), redis?.StartAsync() ?? Task.CompletedTask);
        await using var replicas = new OutboxReplicas(postgres, redis);
        var random = new Random(seed);
        await replicas.StartAsync(3);

        for (var round = 0; round < rounds; round++)
        {
            await replicas.UntilEvenAsync();
            await replicas.FreezeBeforeBatchAsync(replicas.Live[random.Next(3)]);
            if (round > 0)
            {
                await replicas.UntilEvenAsync();
                await replicas.FreezeWithinBatchAsync(replicas.Live[random.Next(3)]);
            }

            for (var kill = 0; kill < 2 + round; kill++)
            {
                await replicas.KillAsync(replicas.Live[random.Next(3)]);
                await replicas.StartAsync();
            }

            foreach (var old in replicas.Live.ToList())
            {
                await replicas.StartAsync();
                await replicas.StopAsync(old);
            }
        }

        await replicas.UntilEvenAsync();
        await replicas.UntilRelayedAsync();
        await Task.WhenAll([.. replicas.Live.ToList().Select(replicas.StopAsync)]);

        var deliveries = await replicas.Database.AssertDeliveriesAsync();
        var terms = deliveries.DistinctBy(d => (PartitionHash.IndexOf(d.Key, OutboxDatabase.Partitions), d.Token));
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{deliveries.Count} messages were relayed in {terms.Count()} terms.");
    }
}
