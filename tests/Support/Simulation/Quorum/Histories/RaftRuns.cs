using System.Diagnostics;
using System.Globalization;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Quorum.Histories;

/// <summary>Runs simulated Raft histories, and describes their failures.</summary>
internal static class RaftRuns
{
    public const int DefaultCount = 100;

    public static void Explore(ITestOutputHelper output, ulong count)
    {
        // With the default number of histories, leave one CPU core to the tests that run concurrently and hold
        // real-time leases.
        var threads = count > DefaultCount ? 2 : 1;
        var first = SeedVariables.Read("FIRST_SEED", 1);
        var watch = Stopwatch.StartNew();
        long messages = 0, terms = 0, commits = 0, reads = 0, latest = 0;
        var gate = new Lock();
        var run = Parallel.For(0, (long)count, new ParallelOptions { MaxDegreeOfParallelism = threads }, (i, loop) =>
        {
            var history = new RaftHistory(new RaftPlan(first + (ulong)i));
            if (RunAndCatch(history) is { } failure)
            {
                // The report comes from a replay, which lacks the exception if its cause was outside the simulation.
                output.WriteLine($"seed {first + (ulong)i} failed with {failure}");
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
    public static string Describe(ulong seed, bool calm = false)
    {
        var history = new RaftHistory(new RaftPlan(seed, calm), trace: true);
        var failure = RunAndCatch(history);
        return string.Join(
            Environment.NewLine,
            [
                $"seed {seed} violates {failure?.Message}; to replay it:",
                $"RAFT_HISTORIES=1 FIRST_SEED={seed} dotnet test tests/Election.Tests --filter " +
                (calm
                    ? "Without_crashes_or_partitions_no_Raft_candidate_waits_for_a_lease_to_expire"
                    : "Raft_histories_keep_every_property"),
                history.Plan.ToString(),
                .. history.Plan.Nodes.Select(n => "  " + n),
                .. history.Plan.Faults.OrderBy(f => f.At).Select(f => "  " + f),
                .. history.Lines.TakeLast(200),
                failure?.StackTrace ?? string.Empty,
            ]);
    }

    /// <summary>Runs the simulated Raft history and returns its failure, or null if all checks passed.</summary>
    public static Exception? RunAndCatch(RaftHistory history)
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
}
