using AspireElection.Stores.Records;

namespace AspireElection.Tests.Records;

/// <summary>The limit and the repair of the member list on a record store.</summary>
public sealed class RecordMembersTests
{
    [Fact]
    public void A_full_member_list_admits_only_its_members_and_the_leader() => RecordWorld.Run(async world =>
    {
        for (var i = 0; i < 200; i++)
            await world.Start($"n{i}").HeartbeatAsync();
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() => world.Start("late").HeartbeatAsync());
        Assert.StartsWith("records: election 'shop' has 200 members", error.Message);
        Assert.EndsWith("supports 100 nodes; run fewer nodes, or use another store", error.Message);
        Assert.Equal(200, (await world.Start("n0").HeartbeatAsync()).Count);
        Assert.Equal(201, (await world.Start("leader").HeartbeatAsync(Role.Leader)).Count);
    });

    [Fact]
    public void A_full_member_list_drops_members_that_crashed_long_ago()
    {
        var start = DateTimeOffset.UnixEpoch;
        var full = Enumerable.Range(0, 200).Aggregate(MembersContent.Empty, (list, n) => list.With(Node(n), start)!);

        Assert.Null(full.With(Node(200), start.AddMinutes(10)));
        Assert.Single(full.With(Node(200), start.AddMinutes(11))!.Members);

        static Member Node(int n) => new("shop", new CandidateId($"n{n}", "x"), Role.Follower, 0, null, 0);
    }

    [Theory]
    [InlineData("")]
    [InlineData("not JSON")]
    [InlineData("null")]
    [InlineData("""{"format":1,"sequence":9,"writeId":"0","content":{"members":[null]}}""")]
    [InlineData("""{"format":1,"sequence":9,"writeId":"0","content":{"members":[{"nodeId":"a"}]}}""")]
    public void A_damaged_member_list_is_rebuilt_by_heartbeats(string damaged) => RecordWorld.Run(async world =>
    {
        var (a, b) = (world.Start("a"), world.Start("b"));
        await a.HeartbeatAsync();
        await b.HeartbeatAsync();
        world.Records[RecordWorld.MembersKey] = damaged;
        await b.HeartbeatAsync();
        Assert.Equal([a.Id, b.Id], (await a.HeartbeatAsync()).Select(member => member.Id));
    });

    [Fact]
    public void A_member_list_in_a_newer_format_is_left_unchanged() => RecordWorld.Run(async world =>
    {
        world.Records[RecordWorld.MembersKey] = """{"format":2}""";
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() => world.Start("a").HeartbeatAsync());
        Assert.EndsWith("has format version 2, which this release cannot read; upgrade this node", error.Message);
        Assert.Equal("""{"format":2}""", world.Records[RecordWorld.MembersKey]);
    });
}
