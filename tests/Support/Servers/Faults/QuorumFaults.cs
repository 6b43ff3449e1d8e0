using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>Faults specific to the quorum store, in which the peers elect a leader among themselves.</summary>
internal static class QuorumFaults
{
    private static readonly TimeSpan NotificationDelay = TimeSpan.FromMilliseconds(50);

    public static IEnumerable<Fault> All =>
    [
        new(
            "leader cut off from its peers",
            ["quorum"],
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            PartitionLeaderAsync),
        new(
            "follower cut off from its peers",
            ["quorum"],
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            PartitionFollowerAsync) { NeedsStableTerm = true },
        new("leader pauses its renewals", ["quorum"], (_, lease) => RecoveryBounds.LeaseExpiry(lease), PausedAsync),
        new(
            "majority killed and started again",
            ["quorum"],
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            MajorityKilledAsync),
        new(
            "all peers killed and started again",
            ["quorum"],
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            AllKilledAsync) { KillsLeader = true },
    ];

    private static async Task PartitionLeaderAsync(FaultInjection injection)
    {
        var at = await injection.WaitRandomPhaseAsync();
        await Inject(injection.Leader, "cut", injection.LeaseDuration * 3);
        await injection.ExpectNewTermAsync(at);
        await FaultInjection.WaitUntilAsync(at + injection.LeaseDuration * 3);
    }

    private static async Task PartitionFollowerAsync(FaultInjection injection)
    {
        await Inject(injection.Followers[0], "cut", injection.LeaseDuration * 3);
        await FaultInjection.WaitAsync(injection.LeaseDuration * 3);
        await injection.ExpectSameTermAsync();
    }

    private static async Task PausedAsync(FaultInjection injection)
    {
        var at = await injection.WaitRandomPhaseAsync();
        await Inject(injection.Leader, "pause", injection.LeaseDuration * 3);
        await injection.ExpectNewTermAsync(at);
    }

    private static async Task MajorityKilledAsync(FaultInjection injection)
    {
        foreach (var follower in injection.Followers)
            follower.Process.Kill();
        var at = RunClock.Now;
        await FaultInjection.WaitAsync(injection.LeaseDuration * 3);
        injection.CheckStepDownWithinTrustWindow(at + NotificationDelay);
        foreach (var follower in injection.Followers)
            await follower.Process.WaitForExitAsync();
        await Task.WhenAll(injection.Followers.Select(f => f.StartAsync()));
        await injection.ExpectNewTermAsync(RunClock.Now);
    }

    /// <summary>Terms keep increasing after a full restart because the peers persist their state.</summary>
    private static async Task AllKilledAsync(FaultInjection injection)
    {
        await injection.WaitRandomPhaseAsync();
        foreach (var node in injection.Cluster.Nodes)
            node.Process.Kill();
        foreach (var node in injection.Cluster.Nodes)
            await node.Process.WaitForExitAsync();
        await Task.WhenAll(injection.Cluster.Nodes.Select(n => n.StartAsync()));
        await injection.ExpectNewTermAsync(RunClock.Now);
    }

    private static Task<int> Inject(Node node, string fault, TimeSpan time) =>
        node.Process.PostAsync($"/election/{Testbed.Election}/{fault}?for={time.TotalMilliseconds}ms");
}
