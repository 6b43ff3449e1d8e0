using System.Diagnostics;
using System.Globalization;

namespace AspireElection.Tests.Stores.Quorum.Histories;

/// <summary>
/// Runs the quorum store's Raft implementation through many simulated histories, each generated from a seed.
/// </summary>
/// <remarks>
/// For a longer run or other seeds: <c>RAFT_HISTORIES=1000000 FIRST_SEED=500000 dotnet test tests/Election.Tests
/// --filter Raft_histories_keep_every_property</c>. A failure prints the command to replay it.
/// </remarks>
public sealed class RaftHistoriesTests(ITestOutputHelper output)
{
    private const int DefaultCount = 100;
    private const int DefaultCalmCount = 200;

    [Fact]
    public void Raft_histories_keep_every_property() =>
        Explore(output, FromEnvironment("RAFT_HISTORIES", DefaultCount));

    /// <remarks>
    /// The fixed seeds are regression cases. With seed 580 a candidate with a higher term deposes the winner; with
    /// seeds 647 and 943 the first release notification is lost.
    /// </remarks>
    [Fact]
    public void Without_crashes_or_partitions_no_Raft_candidate_waits_for_a_lease_to_expire()
    {
        var first = FromEnvironment("FIRST_SEED", 1);
        var count = FromEnvironment("RAFT_HISTORIES", DefaultCalmCount);
        var longest = 0L;
        foreach (var seed in new[] { 580ul, 647ul, 943ul, 513ul, 518ul, 836ul }
            .Concat(Enumerable.Range(0, (int)count).Select(i => first + (ulong)i)))
        {
            var history = new RaftHistory(new RaftPlan(seed, calm: true));
            if (RunAndCatch(history) is not null)
                Assert.Fail(Describe(seed, calm: true));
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

    internal static void Explore(ITestOutputHelper output, ulong count)
    {
        // With the default number of histories, leave one CPU core to the tests that run concurrently and hold
        // real-time leases.
        var threads = count > DefaultCount ? 2 : 1;
        var first = FromEnvironment("FIRST_SEED", 1);
        var watch = Stopwatch.StartNew();
        long messages = 0, terms = 0, commits = 0, reads = 0, latest = 0;
        var gate = new Lock();
        var run = Parallel.For(0, (long)count, new ParallelOptions { MaxDegreeOfParallelism = threads }, (i, loop) =>
        {
            var history = new RaftHistory(new RaftPlan(first + (ulong)i));
            if (RunAndCatch(history) is not null)
            {
                loop.Break();
                return;
            }

            lock (gate)
            {
                messages += history.Network.Messages;
                terms += history.Check.LeadershipCount;
                commits += history.Check.Commits;
                reads += history.Check.Reads;
                latest = Math.Max(latest, history.Check.SettledAt - RaftPlan.FaultsEnd);
            }
        });
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{count} histories in {watch.Elapsed.TotalSeconds:0.0} s: {terms} terms, {commits} commits, {reads} " +
            $"reads, {messages} messages; the last leader was elected at most {latest / 1e4:0} ms " +
            $"after the last fault"));
        if (run.LowestBreakIteration is { } failed)
            Assert.Fail(Describe(first + (ulong)failed));
    }

    /// <summary>
    /// Replays the simulated Raft history of a seed with tracing and returns a full report for display.
    /// </summary>
    internal static string Describe(ulong seed, bool calm = false)
    {
        var history = new RaftHistory(new RaftPlan(seed, calm), trace: true);
        var failure = RunAndCatch(history);
        return string.Join(
            Environment.NewLine,
            [
                $"seed {seed} violates {failure?.Message}; to replay it:",
                $"RAFT_HISTORIES=1 FIRST_SEED={seed} dotnet test tests/Election.Tests --filter " +
                (calm
                    ? nameof(Without_crashes_or_partitions_no_Raft_candidate_waits_for_a_lease_to_expire)
                    : nameof(Raft_histories_keep_every_property)),
                history.Plan.ToString(),
                .. history.Plan.Nodes.Select(n => "  " + n),
                .. history.Plan.Faults.OrderBy(f => f.At).Select(f => "  " + f),
                .. history.Lines.TakeLast(200),
                failure?.StackTrace ?? string.Empty,
            ]);
    }

    /// <summary>Runs the simulated Raft history and returns its failure, or null if all checks passed.</summary>
    internal static Exception? RunAndCatch(RaftHistory history)
    {
        try
        {
            history.Run();
            return null;
        }
        // A mutant may also crash the state machine, so any exception counts as a failure.
        catch (Exception exception)
        {
            return exception;
        }
    }

    internal static ulong FromEnvironment(string name, ulong defaultValue) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text
            ? ulong.Parse(text, CultureInfo.InvariantCulture)
            : defaultValue;
}
