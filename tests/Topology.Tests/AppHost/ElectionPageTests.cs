using System.Text.RegularExpressions;

namespace AspireElection.Tests.AppHost;

/// <summary>Reads the HTML of the election page while the topology runs on the embedded servers.</summary>
public sealed class ElectionPageTests
{
    private static readonly string[] s_names = ["worker-1", "worker-2", "worker-3"];

    [Fact, Suite(TestSuite.Topology)]
    public async Task The_page_shows_each_new_leader_and_the_moves_of_a_killed_workers_partitions()
    {
        await using var topology = await RunningTopology.StartAsync("--servers", "embedded");
        var first = await WaitUntilPageShowsLeaderAsync(topology, afterTerm: 0);
        var even = await topology.WaitForPartitionsAsync("each worker runs four partitions", IsEven);
        Assert.Equal("done", $"{await topology.Application.RunJobAsync("worker", "report")}");

        await topology.KillAsync(first);

        // The restarted worker gets partitions back, so check the list of moves before later ones fill it.
        var move = $"datetime=\"([^\"]+)\".*<span>\\d+ partitions? from {first.NodeId} to ";
        await topology.WaitForPartitionsAsync(
            "the killed worker's partitions have moved",
            section => Regex.Match(section, move) is { Success: true } newest &&
                !even.Contains(newest.Groups[1].Value, StringComparison.Ordinal));
        var second = await WaitUntilPageShowsLeaderAsync(topology, afterTerm: first.Term);
        await topology.WaitForPartitionsAsync(
            "all partitions run again", section => section.Contains("12 owned, 12 running", StringComparison.Ordinal));

        // Unlike a killed leader, this one keeps running, so the replicas agree only if it steps down.
        var successor = await topology.Application.FailLeaderAsync("worker");

        var third = await WaitUntilPageShowsLeaderAsync(topology, afterTerm: second.Term);
        Assert.Equal(successor, third.NodeId);
    }

    private static async Task<ElectionView> WaitUntilPageShowsLeaderAsync(RunningTopology topology, long afterTerm)
    {
        var replicas = await topology.WaitForAgreementAsync(replicas: 3, afterTerm);
        var leader = replicas.Single(replica => replica.IsLeader);
        await topology.WaitUntilPageShowsAsync(leader);
        return leader;
    }

    private static bool IsEven(string section) =>
        s_names.All(name => section.Contains($"<b>{name}</b> <span>4 owned, 4 running", StringComparison.Ordinal));
}
