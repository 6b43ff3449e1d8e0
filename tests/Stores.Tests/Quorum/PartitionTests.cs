namespace AspireElection.Tests.Quorum;

/// <summary>
/// Tests real worker processes on the quorum store: partitions, refused peers, voter promotion and restarts.
/// </summary>
[Suite(TestSuite.Faults)]
public sealed class PartitionTests
{
    [Fact]
    public async Task A_partitioned_leader_is_replaced_and_healing_leaves_one_leader_and_all_committed_writes()
    {
        await using var peers = await PartitionablePeers.StartAsync(5, "--lease-duration 5s");
        var (old, term) = await peers.WaitForLeaderAsync(peers.Ids);
        await peers.UntilAsync(async () => await peers.GetRunCountAsync(old, "alerts") > 0, "a job has run");
        var minority = new[] { old, peers.Ids.First(id => id != old) };
        var majority = peers.Ids.Except(minority).ToList();

        peers.Partition(minority);
        var next = await peers.WaitForLeaderAsync(majority, afterTerm: term);
        Assert.Contains(next.Node, majority);
        Assert.False((await peers.GetStatusAsync(old))!.IsLeader);
        await peers.UntilAsync(
            async () =>
                (await peers.GetAsync(old, "/health")) is (503, _) &&
                peers.Process(old).Errors.Any(l => l.Contains("has no majority: 2 of 5", StringComparison.Ordinal)),
            "the minority reports that it has no majority");
        await peers.UntilAsync(
            async () => await peers.GetRunCountAsync(next.Node, "alerts") > 0,
            "the new leader has the earlier commits");
        var runs = await peers.GetRunCountAsync(next.Node, "alerts");

        peers.Heal();
        var healed = await peers.WaitForLeaderAsync(peers.Ids);
        Assert.Equal(next, healed);
        foreach (var id in peers.Ids)
            await peers.UntilAsync(
                async () => await peers.GetRunCountAsync(id, "alerts") >= runs,
                $"{id} has the writes committed during the partition");
        await peers.UntilAsync(
            async () => (await peers.GetAsync(old, "/health")).Status == 200, "the old leader is healthy again");
    }

    [Fact]
    public async Task Only_eligible_peers_lead_including_those_made_eligible_later()
    {
        await using var peers = await PartitionablePeers.StartAsync(3, "--lease-duration 3s --initial-leader a");
        var (leader, term) = await peers.WaitForLeaderAsync(peers.Ids);
        Assert.Equal("a", leader);
        Assert.Equal(400, (await peers.PostAsync("b", "/election/leader-election-demo/eligible?id=x")).Status);
        // A follower forwards the request to the leader.
        var (status, text) = await peers.PostAsync("b", "/election/leader-election-demo/eligible?id=b");
        Assert.True(status == 202, text);
        (status, text) = await peers.PostAsync("c", "/election/leader-election-demo/eligible?id=c");
        Assert.True(status == 202, text);

        peers.Process("a").Stop();
        await peers.Process("a").WaitForExitAsync();
        var next = await peers.WaitForLeaderAsync(["b", "c"], afterTerm: term);
        Assert.NotEqual("a", next.Node);
    }

    [Fact]
    public async Task A_peer_with_a_different_cluster_key_or_peer_list_logs_its_refusal_and_the_rest_keep_a_leader()
    {
        await using var peers = await PartitionablePeers.StartAsync(3);
        var (leader, _) = await peers.WaitForLeaderAsync(peers.Ids);
        var outsider = peers.Ids.First(id => id != leader);
        foreach (var (key, extraFlags, reason) in ((string?, string?, string)[])
        [
            ("quite another key", null, "the cluster keys differ"),
            (null, $"--initial-leader {leader}", "the lists of peers"),
        ])
        {
            await peers.Process(outsider).DisposeAsync();
            peers.Start(outsider, key, extraFlags);
            await Wait.UntilAsync(
                () => peers.Process(outsider).Errors.Any(l => l.Contains(reason, StringComparison.Ordinal)),
                $"the peer logs: {reason}");
            Assert.DoesNotContain(peers.Process(outsider).Errors, l =>
                l.Contains("quite another key", StringComparison.Ordinal));
            await peers.UntilAsync(
                async () => await peers.GetStatusAsync(outsider) is { LeaderNode: null },
                "the peer responds and reports no leader");
            Assert.NotNull(await peers.GetAgreedLeaderAsync(peers.Ids.Where(id => id != outsider)));
        }
    }

    [Fact]
    public async Task A_second_process_with_the_same_peer_id_exits_with_a_one_line_error()
    {
        await using var peers = await PartitionablePeers.StartAsync(1);
        var first = peers.Process("a");
        peers.Start("a");
        var second = peers.Process("a");
        Assert.Equal(1, await second.WaitForExitAsync());
        Assert.Contains(
            "another process has locked the folder", Assert.Single(second.Errors), StringComparison.Ordinal);
        await first.DisposeAsync();
    }
}
