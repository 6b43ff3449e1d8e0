namespace AspireElection.Tests.AppHost;

/// <summary>Checks the election's properties and commands on the Aspire dashboard's resource page.</summary>
internal static class ResignCheck
{
    /// <summary>
    /// Checks that the resign command moves the leadership to another replica, and that the old and new leaders show
    /// their new roles.
    /// </summary>
    public static async Task CheckAsync(RunningTopology topology)
    {
        var before = await topology.WaitForAgreementAsync(replicas: 3);
        var leader = before.Single(v => v.IsLeader);
        var follower = before.First(v => !v.IsLeader);
        var leading = await WaitUntilShownAsync(topology, leader, "leader", leader.Term);
        var following = await WaitUntilShownAsync(topology, follower, "follower", leader.Term);
        Assert.Equal("leader", LinkOf(leading));
        Assert.Equal("follower", LinkOf(following));

        var refused = await RunAsync(topology, follower, "pause-renewals");
        Assert.False(refused.Success);
        Assert.Equal($"{follower.NodeId} is not the leader", refused.Message);
        var returned = await topology.Application.ResignLeaderAsync("worker");

        var after = await topology.WaitForAgreementAsync(replicas: 3, afterTerm: leader.Term);
        var successor = after.Single(v => v.IsLeader);
        Assert.NotEqual(leader.NodeId, successor.NodeId);
        Assert.Equal(successor.NodeId, returned);
        var shown = await WaitUntilShownAsync(topology, leader, "follower", successor.Term);
        await WaitUntilShownAsync(topology, successor, "leader", successor.Term);
        Assert.Single(shown.Snapshot.Properties, p => p.Name == "election.role");
    }

    private static Task<ExecuteCommandResult> RunAsync(
        RunningTopology topology, ElectionView replica, string command) =>
        topology.Application.ResourceCommands.ExecuteCommandAsync(replica.NodeId, command);

    private static Task<ResourceEvent> WaitUntilShownAsync(
        RunningTopology topology, ElectionView replica, string role, long term) =>
        topology.Application.ResourceNotifications.WaitForResourceAsync(
            // Wait on the resource name, because WaitForResourceAsync does not accept a replica's ID.
            "worker",
            e =>
                e.ResourceId == replica.NodeId && ValueOf(e, "election.role") == role
                && ValueOf(e, "election.term") == $"{term}"
                    // The resign command is enabled only for a leader.
                    && StateOf(e, "resign") == (role == "leader"
                        ? ResourceCommandState.Enabled
                        : ResourceCommandState.Disabled))
                        .WaitAsync(TimingBounds.Limit(TimeSpan.FromSeconds(30)));

    private static ResourceCommandState StateOf(ResourceEvent change, string command) =>
        change.Snapshot.Commands.Single(c => c.Name == command).State;

    /// <summary>Returns the display text of the replica's own URL.</summary>
    private static string LinkOf(ResourceEvent change) =>
        change.Snapshot.Urls.Single(u => u.Name is null).DisplayProperties.DisplayName;

    private static string? ValueOf(ResourceEvent change, string property) =>
        change.Snapshot.Properties.FirstOrDefault(p => p.Name == property)?.Value as string;
}
