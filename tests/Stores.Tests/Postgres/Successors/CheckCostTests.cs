using System.Text.RegularExpressions;
using AspireElection.Hosting;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Postgres.Successors;

/// <summary>Tests what the check for successors sends to the server.</summary>
public sealed class CheckCostTests : SuccessorFacts
{
    private const string Check = "WITH ORDINALITY AS held";

    /// <summary>Matches a check with its parameters, which end at the protocol's Sync message.</summary>
    private static readonly Regex CheckWithElections = new($@"(?s){Check}.*?S\x00\x00\x00\x04");

    [Fact]
    public async Task A_leader_checks_at_most_twice_per_lease_duration_and_a_follower_never()
    {
        var toLeader = DisposeAfterTest(new CountingProxy(Server.Port));
        var toFollower = DisposeAfterTest(new CountingProxy(Server.Port));
        var startedAt = Clock.GetTimestamp();
        var leader = await StartAsync("a", election => election.AddPartitionedService<Idle>(32), Through(toLeader));
        await UntilAsync(() => leader.Node.IsLeader, "a leads");
        await StartAsync("b", AddService, Through(toFollower));

        await UntilAsync(() => toLeader.Sent(Check) >= 3, "the leader has checked three times");

        Assert.InRange(toLeader.Sent(Check), 3, Since(startedAt) / Replica.DefaultLeaseDuration * 2);
        Assert.Equal(0, toFollower.Sent(Check));
    }

    [Fact]
    public async Task Partitions_are_checked_half_as_often_as_the_leadership()
    {
        var proxy = DisposeAfterTest(new CountingProxy(Server.Port));
        await StartAsync("a", election => election.AddPartitionedService<Idle>(32), Through(proxy));
        await UntilAsync(() => CountChecks(proxy).OfPartitions > 0, "the partitions are checked");
        var before = CountChecks(proxy);
        var after = before;

        await UntilAsync(
            () =>
            {
                after = CountChecks(proxy);
                return after.OfLeadership >= before.OfLeadership + 4;
            },
            "the leadership is checked four more times");

        Assert.Equal(2, after.OfPartitions - before.OfPartitions);
    }

    private static CheckCounts CountChecks(CountingProxy proxy)
    {
        var checks = proxy.FindSent(CheckWithElections);
        // Each name in a parameter follows its length.
        var leadership = $"\0{(char)Replica.Election.Length}{Replica.Election}";
        return new(
            OfLeadership: checks.Count(check => check.Contains(leadership, StringComparison.Ordinal)),
            OfPartitions: checks.Count(check => check.Contains($"..{nameof(Idle)}..", StringComparison.Ordinal)));
    }

    private sealed record CheckCounts(int OfLeadership, int OfPartitions);

    private sealed class Idle : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            Task.Delay(Timeout.Infinite, stoppingToken);
    }
}
