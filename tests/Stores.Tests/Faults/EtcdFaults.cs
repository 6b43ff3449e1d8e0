using AspireElection.Faults.Harness;
using AspireElection.Stores.Tests.Etcd;

namespace AspireElection.Faults;

/// <summary>
/// Faults specific to etcd, in which it loses acknowledged state: its data, or the leader's lease or key.
/// </summary>
internal static class EtcdFaults
{
    public static IEnumerable<Fault> All =>
    [
        new("etcd restarted empty", ["etcd"], (_, lease) => Bounds.ServerBack(lease), RestartedEmptyAsync) { Wipes = true },
        new("leader's lease revoked", ["etcd"], (_, lease) => Bounds.OneLease(lease), RevokedAsync),
        new("leader's key deleted", ["etcd"], (_, lease) => Bounds.OneLease(lease), DeletedAsync),
    ];

    private static async Task RestartedEmptyAsync(Strike strike)
    {
        await strike.Server.RestartAsync(keepData: false);
        await strike.NextTermAsync(RunClock.Now);
    }

    private static async Task RevokedAsync(Strike strike)
    {
        var ground = (EtcdGround)strike.Cluster.Ground;
        await strike.RandomPhaseAsync();
        var term = await ground.TermAsync();
        var at = RunClock.Now;
        // The next candidate is notified at the same time as the leader.
        strike.Cluster.Recording.AllowOverlap(at, at + strike.Lease, strike.SessionEndOverlap);
        await EtcdFacts.RevokeAsync(ground.Admin, term!.Lease);
        await strike.NextTermAsync(at);
    }

    private static async Task DeletedAsync(Strike strike)
    {
        var ground = (EtcdGround)strike.Cluster.Ground;
        await strike.RandomPhaseAsync();
        var term = await ground.TermAsync();
        var at = RunClock.Now;
        await EtcdFacts.DeleteAsync(ground.Admin, term!.Key);
        await strike.NextTermAsync(at);
    }
}
