using AspireElection.Tests.Etcd;
using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>
/// Faults specific to etcd, in which it loses acknowledged state: its data, or the leader's lease or key.
/// </summary>
internal static class EtcdFaults
{
    public static IEnumerable<Fault> All =>
    [
        new(
            "etcd restarted empty",
            ["etcd"],
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            RestartedEmptyAsync) { LosesData = true },
        new("leader's lease revoked", ["etcd"], (_, lease) => RecoveryBounds.LeaseExpiry(lease), RevokedAsync),
        new("leader's key deleted", ["etcd"], (_, lease) => RecoveryBounds.LeaseExpiry(lease), DeletedAsync),
    ];

    private static async Task RestartedEmptyAsync(FaultInjection injection)
    {
        await injection.Server.RestartAsync(keepData: false);
        await injection.ExpectNewTermAsync(RunClock.Now);
    }

    private static async Task RevokedAsync(FaultInjection injection)
    {
        var testbed = (EtcdTestbed)injection.Cluster.Testbed;
        await injection.WaitRandomPhaseAsync();
        var term = await testbed.TermAsync();
        var at = RunClock.Now;
        // The next candidate is notified of the revoked lease at the same time as the leader, so the two may briefly
        // overlap.
        injection.Cluster.Recording.AllowOverlap(at, at + injection.LeaseDuration, injection.SessionEndOverlap);
        await EtcdHelpers.RevokeAsync(testbed.Admin, term!.Lease);
        await injection.ExpectNewTermAsync(at);
    }

    private static async Task DeletedAsync(FaultInjection injection)
    {
        var testbed = (EtcdTestbed)injection.Cluster.Testbed;
        await injection.WaitRandomPhaseAsync();
        var term = await testbed.TermAsync();
        var at = RunClock.Now;
        await EtcdHelpers.DeleteAsync(testbed.Admin, term!.Key);
        await injection.ExpectNewTermAsync(at);
    }
}
