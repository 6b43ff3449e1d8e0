namespace AspireElection.Tests.Records;

/// <summary>Counts the requests that a large election sends to a record store.</summary>
[Suite(TestSuite.Histories)]
public sealed class LongRecordLoadTests
{
    [Fact]
    public void Requests_per_node_at_most_double_from_10_to_100_candidates() =>
        Assert.InRange(RecordLoad.MeasureRate(100, 1) / 100, 0, 2 * RecordLoad.MeasureRate(10, 1) / 10);

    [Fact]
    public void Three_nodes_that_share_100_elections_send_at_most_150_requests_a_second() =>
        Assert.InRange(RecordLoad.MeasureRate(3, 100), 1, 150);
}
