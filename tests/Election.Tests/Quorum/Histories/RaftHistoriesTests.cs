using System.Globalization;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Quorum.Histories;

/// <summary>
/// Runs the quorum store's Raft implementation through many simulated histories, each generated from a seed.
/// </summary>
/// <remarks>
/// For a longer run or other seeds: <c>RAFT_HISTORIES=1000000 FIRST_SEED=500000 dotnet test tests/Election.Tests
/// --filter Raft_histories_keep_every_property</c>. A failure prints the command to replay it.
/// </remarks>
public sealed class RaftHistoriesTests(ITestOutputHelper output)
{
    private const int DefaultCalmCount = 20;

    [Fact]
    public void Raft_histories_keep_every_property() =>
        RaftRuns.Explore(output, SeedVariables.Read("RAFT_HISTORIES", RaftRuns.DefaultCount));

    /// <remarks>
    /// The fixed seeds are regression cases. With seed 580 a candidate with a higher term deposes the winner; with
    /// seeds 647 and 943 the first release notification is lost.
    /// </remarks>
    [Fact]
    public void Without_crashes_or_partitions_no_Raft_candidate_waits_for_a_lease_to_expire()
    {
        var first = SeedVariables.Read("FIRST_SEED", 1);
        var count = SeedVariables.Read("RAFT_HISTORIES", DefaultCalmCount);
        var longest = 0L;
        foreach (var seed in new[] { 580ul, 647ul, 943ul, 513ul, 518ul, 836ul }
            .Concat(Enumerable.Range(0, (int)count).Select(i => first + (ulong)i)))
        {
            var history = new RaftHistory(new RaftPlan(seed, calm: true));
            if (RaftRuns.RunAndCatch(history) is not null)
                Assert.Fail(RaftRuns.Describe(seed, calm: true));
            longest = Math.Max(longest, history.Check.LongestVacancy);
        }

        output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"longest time without a leader while a candidate was waiting: {longest / 1e4:0} ms"));
    }

    [Fact]
    public void A_seed_replays_the_same_simulated_Raft_history()
    {
        Assert.Equal(Hashes(), Hashes());

        static ulong[] Hashes() => [.. Enumerable.Range(1, 30).Select(seed =>
        {
            var history = new RaftHistory(new RaftPlan((ulong)seed));
            history.Run();
            return history.Hash;
        })];
    }
}
