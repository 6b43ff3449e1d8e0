using System.Globalization;

namespace AspireElection.Tests.PacketDrops;

/// <summary>Npgsql cancels a query over a new connection, and blocks the token's callback while it connects.</summary>
[Suite(TestSuite.Faults)]
public sealed class CutOffLeaderTests
{
    /// <summary>A job, a service and 100 partitions report their activity; two jobs and the partitions query.</summary>
    private const int WorkCount = 102;

    [Fact]
    public async Task All_work_is_canceled_before_the_successor_starts_it_although_its_queries_hang()
    {
        await using var deployment = new NetworkDeployment();
        await deployment.StartServerAsync();
        var leader = await deployment.StartReplicaAsync("Work=queries");
        await deployment.UntilTrueAsync(
            $"SELECT count(*) = {WorkCount} FROM pg_stat_activity WHERE wait_event = 'PgSleep'");

        await deployment.Network.CutOffAsync(leader.Host);
        var successor = await deployment.StartReplicaAsync("Work=queries");

        await deployment.UntilAsync(() => TimesOf(successor, "started").Count == WorkCount, "the successor works");
        await deployment.UntilAsync(() => TimesOf(leader, "stopped").Count == WorkCount, "the leader has stopped");
        var started = TimesOf(successor, "started");
        Assert.All(
            TimesOf(leader, "stopped"), stopped => Assert.InRange(stopped.Max(), 0, started[stopped.Key].Min()));
    }

    private static ILookup<string, long> TimesOf(NetworkReplica replica, string change) =>
        replica.Printed(change)
            .ToLookup(words => words[1], words => long.Parse(words[2], CultureInfo.InvariantCulture));
}
