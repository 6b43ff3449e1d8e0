using AspireElection.Tests.Faults.Harness;
using k8s;

namespace AspireElection.Tests.Faults;

/// <summary>
/// Faults specific to Kubernetes: the API server depends on etcd, and any client with permission can delete a Lease.
/// </summary>
internal static class KubernetesFaults
{
    public static IEnumerable<Fault> All =>
    [
        new(
            "etcd behind the API server down for two lease durations",
            ["kubernetes"],
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            EtcdUnavailableAsync),
        new("leader's Lease deleted", ["kubernetes"], (_, lease) => RecoveryBounds.LeaseExpiry(lease), DeletedAsync),
    ];

    private static async Task EtcdUnavailableAsync(FaultInjection injection)
    {
        var etcd = ((KubernetesTestbed)injection.Cluster.Testbed).Etcd;
        await etcd.StopAsync();
        var stopped = RunClock.Now;
        await FaultInjection.WaitAsync(injection.LeaseDuration * 2);
        injection.CheckStepDownWithinTrustWindow(stopped);
        await etcd.StartAsync();
        await injection.ExpectAnyLeaderAsync(RunClock.Now);
    }

    private static async Task DeletedAsync(FaultInjection injection)
    {
        var at = await injection.WaitRandomPhaseAsync();
        using var client = ((KubernetesTestbed)injection.Cluster.Testbed).Client();
        await client.CoordinationV1.DeleteNamespacedLeaseAsync(Testbed.Election, "default");
        await injection.ExpectNewTermAsync(at);
    }
}
