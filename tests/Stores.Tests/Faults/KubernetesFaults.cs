using AspireElection.Faults.Harness;
using k8s;

namespace AspireElection.Faults;

/// <summary>
/// Faults specific to Kubernetes: the API server depends on etcd, and any client with permission can delete a Lease.
/// </summary>
internal static class KubernetesFaults
{
    public static IEnumerable<Fault> All =>
    [
        new("etcd behind the API server away for two leases", ["kubernetes"], (_, lease) => Bounds.ServerBack(lease), EtcdAwayAsync),
        new("leader's Lease deleted", ["kubernetes"], (_, lease) => Bounds.OneLease(lease), DeletedAsync),
    ];

    private static async Task EtcdAwayAsync(Strike strike)
    {
        var etcd = ((KubernetesGround)strike.Cluster.Ground).Etcd;
        await etcd.StopAsync();
        var stopped = RunClock.Now;
        await Strike.WaitAsync(strike.Lease * 2);
        strike.NobodyLongerThanTrust(stopped);
        await etcd.StartAsync();
        await strike.SomebodyAsync(RunClock.Now);
    }

    private static async Task DeletedAsync(Strike strike)
    {
        var at = await strike.RandomPhaseAsync();
        using var client = ((KubernetesGround)strike.Cluster.Ground).Client();
        await client.CoordinationV1.DeleteNamespacedLeaseAsync(Ground.Election, "default");
        await strike.NextTermAsync(at);
    }
}
