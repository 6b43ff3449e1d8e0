using System.Diagnostics;
using System.Globalization;

namespace AspireElection.Tests.Stores.Quorum.Histories;

/// <summary>The protocol of the quorum store in thousands of histories, each from a seed.</summary>
/// <remarks>
/// A longer run, or other seeds: <c>RAFT_HISTORIES=1000000 FIRST_SEED=500000 dotnet test tests/Election.Tests --filter
/// Raft_histories_keep_every_property</c>; a failure says how to replay it.
/// </remarks>
public sealed class RaftHistoriesTests(ITestOutputHelper output)
{
    private const int Usual = 500;
    private const int UsualCalm = 200;

    [Fact]
    public void Raft_histories_keep_every_property() => Explore(output, FromEnvironment("RAFT_HISTORIES", Usual));

    /// <remarks>
    /// The first seeds waited for the end of a lease: 580 because a candidate of a higher term took the seat from the one that had
    /// won, 647 and 943 because the news of a release was lost, which was said once.
    /// </remarks>
    [Fact]
    public void Where_little_goes_wrong_nobody_waits_for_a_lease()
    {
        var first = FromEnvironment("FIRST_SEED", 1);
        var more = FromEnvironment("RAFT_HISTORIES", UsualCalm);
        var longest = 0L;
        foreach (var seed in new[] { 580ul, 647ul, 943ul, 513ul, 518ul, 836ul }.Concat(Enumerable.Range(0, (int)more).Select(i => first + (ulong)i)))
        {
            var history = new RaftHistory(new RaftPlan(seed, calm: true));
            if (Failure(history) is not null)
                Assert.Fail(Tell(seed, calm: true));
            longest = Math.Max(longest, history.Check.LongestVacancy);
        }

        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"nobody led for at most {longest / 1e4:0} ms while somebody stood"));
    }

    [Fact]
    public void A_seed_replays_the_same_history()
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
        // The default run leaves a core to the tests beside it, which hold real leases.
        var threads = count > Usual ? 2 : 1;
        var first = FromEnvironment("FIRST_SEED", 1);
        var watch = Stopwatch.StartNew();
        long messages = 0, reigns = 0, commits = 0, reads = 0, latest = 0;
        var gate = new Lock();
        var run = Parallel.For(0, (long)count, new ParallelOptions { MaxDegreeOfParallelism = threads }, (i, loop) =>
        {
            var history = new RaftHistory(new RaftPlan(first + (ulong)i));
            if (Failure(history) is not null)
            {
                loop.Break();
                return;
            }

            lock (gate)
            {
                messages += history.Network.Messages;
                reigns += history.Check.Reigns;
                commits += history.Check.Commits;
                reads += history.Check.Reads;
                latest = Math.Max(latest, history.Check.SettledAt - RaftPlan.FaultsEnd);
            }
        });
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{count} histories in {watch.Elapsed.TotalSeconds:0.0} s: {reigns} terms, {commits} commits, {reads} reads, {messages} messages; the last leader was seated at most {latest / 1e4:0} ms after the last fault"));
        if (run.LowestBreakIteration is { } failed)
            Assert.Fail(Tell(first + (ulong)failed));
    }

    /// <summary>All that is known of a history, for people.</summary>
    internal static string Tell(ulong seed, bool calm = false)
    {
        var history = new RaftHistory(new RaftPlan(seed, calm), told: true);
        var failure = Failure(history);
        return string.Join(
            Environment.NewLine,
            [
                $"seed {seed} breaks {failure?.Message}; to replay it:",
                $"RAFT_HISTORIES=1 FIRST_SEED={seed} dotnet test tests/Election.Tests --filter {(calm ? nameof(Where_little_goes_wrong_nobody_waits_for_a_lease) : nameof(Raft_histories_keep_every_property))}",
                history.Plan.ToString(),
                .. history.Plan.Nodes.Select(n => "  " + n),
                .. history.Plan.Faults.OrderBy(f => f.At).Select(f => "  " + f),
                .. history.Lines.TakeLast(200),
                failure?.StackTrace ?? string.Empty,
            ]);
    }

    /// <summary>Null when no checker found anything.</summary>
    internal static Exception? Failure(RaftHistory history)
    {
        try
        {
            history.Run();
            return null;
        }
        // A mistake may as well break the machine; whatever it throws is a finding.
        catch (Exception exception)
        {
            return exception;
        }
    }

    internal static ulong FromEnvironment(string name, ulong usual) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? ulong.Parse(text, CultureInfo.InvariantCulture) : usual;
}
