namespace AspireElection.Tests.Records;

/// <summary>Counts the requests to a record store with the default settings and one job per election.</summary>
[Suite(TestSuite.Slow)]
public sealed class RecordLoadTests
{
    [Fact]
    public void Three_nodes_at_rest_send_at_most_8_requests_a_second() =>
        Assert.InRange(RecordLoad.MeasureRate(3, 1), 1, 8);

    [Fact]
    public void A_hundred_candidates_that_start_together_all_join() => RecordWorld.Run(async world =>
    {
        var (processes, candidates) = await RecordLoad.StartAsync(world, 100, 1);
        await world.DelayAsync(10);
        Assert.Single(candidates, candidate => candidate.IsLeader);
        Assert.Equal(99, world.Queue.Count());
        Assert.Equal(100, (await processes[0].Store.ListAsync(RecordWorld.Election, default)).Count);
        Assert.All(candidates, candidate => Assert.Equal(long.MinValue, candidate.Context.Health.FailedAt));
    });
}
