using AspireElection.Testing;
using AspireElection.Workers.Jobs;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Workers;

/// <summary>Tests the demo worker's partitioned service.</summary>
public sealed class CountersTests
{
    [Fact]
    public async Task A_new_owner_continues_from_the_checkpoint()
    {
        var (clock, term) = (new FakeTimeProvider(), new TestLeadership());
        var partition = new PartitionContext("3", 3, Counters.Partitions, term.Leadership, term.Ledger);
        await partition.WriteCheckpointAsync(Counters.Checkpoint, "1000000");
        using var service = new Counters(partition, clock);

        await service.StartAsync(default);

        await Wait.UntilAsync(
            async () =>
            {
                clock.Advance(Counters.Interval);
                return await partition.ReadCheckpointAsync(Counters.Checkpoint) != "1000000";
            },
            "the counter is incremented",
            within: TimeSpan.FromSeconds(90));
        await service.StopAsync(default);
        Assert.Matches(@"^10\d{5}$", await partition.ReadCheckpointAsync(Counters.Checkpoint));
    }
}
