using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;
using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>Faults specific to the SQL and blob stores, which elect by compare-and-swap on a record.</summary>
internal static class RecordFaults
{
    public const string Wiped = "table, file or container deleted";

    public const string AcquireReplyLost = "reply of the write that acquires the lease lost";

    public const string WriteLockHeld = "SQLite's write lock held for three leases";

    /// <summary>Azurite saves its data every 5 s.</summary>
    private static readonly TimeSpan AzuriteSaveTime = TimeSpan.FromSeconds(7);

    public static IEnumerable<Fault> All =>
    [
        new(Wiped, Fault.RecordStores, (_, lease) => RecoveryBounds.ServerRecovery(lease), WipedAsync)
        {
            LosesData = true,
        },
        new(
            "server restarted empty",
            Fault.RecordServers,
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            RestartedEmptyAsync) { LosesData = true },
        new(
            AcquireReplyLost,
            [.. Fault.RecordStores.Intersect(Fault.ProxiedStores)],
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            AcquireReplyLostAsync) { KillsLeader = true },
        new(
            "reply of a renewal lost",
            [.. Fault.RecordStores.Intersect(Fault.ProxiedStores)],
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            RenewalReplyLostAsync),
        new(WriteLockHeld, ["sqlite"], (_, lease) => RecoveryBounds.ServerRecovery(lease), WriteLockHeldAsync),
        new(
            "Azurite killed, losing its latest writes",
            ["azurite"],
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            AzuriteKilledAsync) { LosesData = true },
    ];

    private static async Task WipedAsync(FaultInjection injection)
    {
        await injection.WaitRandomPhaseAsync();
        await ((IRecordTestbed)injection.Cluster.Testbed).WipeAsync();
        await injection.ExpectNewTermAsync(RunClock.Now);
    }

    private static async Task RestartedEmptyAsync(FaultInjection injection)
    {
        await ((IRecordTestbed)injection.Cluster.Testbed).RestartEmptyAsync();
        await injection.ExpectNewTermAsync(RunClock.Now);
    }

    /// <summary>The only remaining node acquires the lease, and its connection breaks before it learns that.</summary>
    private static async Task AcquireReplyLostAsync(FaultInjection injection)
    {
        var successor = injection.Followers[injection.Random.Next(injection.Followers.Count)];
        foreach (var other in injection.Followers.Where(f => f != successor))
            other.Process.Kill();
        var lost = LoseReplyOfLeaseWriteAsync(successor);
        injection.Leader.Process.Kill();
        await lost;
        var healed = RunClock.Now;
        successor.Proxy.Heal();
        await injection.ExpectNewTermAsync(healed);
    }

    private static async Task RenewalReplyLostAsync(FaultInjection injection)
    {
        await LoseReplyOfLeaseWriteAsync(injection.Leader);
        var healed = RunClock.Now;
        injection.Leader.Proxy.Heal();
        await injection.ExpectAnyLeaderAsync(healed);
    }

    /// <summary>
    /// Delivers the next write that names the node as the holder of the lease, and drops the server's replies from then
    /// on. Dropping them earlier would stop the node at the read that precedes the write.
    /// </summary>
    private static async Task LoseReplyOfLeaseWriteAsync(Node node)
    {
        var holder = new Regex($@"firstToken\W+\d+\W+nodeId\W+{node.NodeId}\W", RegexOptions.IgnoreCase);
        ProxiedConnection? writer = null;
        node.Proxy.ToServer.OnChunk = (connection, bytes) =>
        {
            // Drivers differ in how they escape quotes, SQL Server's sends UTF-16, and MySQL's dialect sends Base64.
            var text = Encoding.Latin1.GetString(bytes.Span).Replace("\0", "", StringComparison.Ordinal);
            var decoded = text.Split('\'').Where(part => Base64.IsValid(part))
                .Select(part => Encoding.Latin1.GetString(Convert.FromBase64String(part)));
            if (!decoded.Append(text).Any(holder.IsMatch))
                return;
            node.Proxy.ToServer.OnChunk = null;
            node.Proxy.ToNode.Drop();
            writer = connection;
        };
        await RunClock.UntilAsync(() => writer is { LostBytes: true }, TimingBounds.Generous * 2, () =>
            $"{node.Label} to write the lease and for the server to reply");
    }

    /// <summary>A long transaction of the application, or a frozen process, blocks every write to the file.</summary>
    private static async Task WriteLockHeldAsync(FaultInjection injection)
    {
        await injection.WaitRandomPhaseAsync();
        await using (await ((SqliteTestbed)injection.Cluster.Testbed).BlockWritesAsync())
        {
            var at = RunClock.Now;
            await FaultInjection.WaitAsync(injection.LeaseDuration * 3);
            injection.CheckStepDownWithinTrustWindow(at);
        }

        await injection.ExpectNewTermAsync(RunClock.Now);
    }

    /// <summary>
    /// The records go back to earlier versions. The register is one of them, so the test first lets Azurite save the
    /// current term's token: an older one would be indistinguishable from a write that the fence failed to reject.
    /// </summary>
    private static async Task AzuriteKilledAsync(FaultInjection injection)
    {
        await RunClock.UntilAsync(
            () => injection.Cluster.Recording.Periods[^1].Start + AzuriteSaveTime < RunClock.Now,
            AzuriteSaveTime * 10,
            () => "a term that lasts until Azurite has saved it");
        injection.Server.Kill();
        await injection.Server.RestartAsync(keepData: true);
        await injection.ExpectAnyLeaderAsync(RunClock.Now);
    }
}
