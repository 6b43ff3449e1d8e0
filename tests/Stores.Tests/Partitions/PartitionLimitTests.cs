using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Stores;

namespace AspireElection.Tests.Partitions;

/// <summary>Runs each store at its documented limit, with the default options.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Timing)]
public sealed class PartitionLimitTests
{
    /// <summary>Sets a lower count, to find what a machine sustains.</summary>
    private const string CountVariable = "ELECTION_TEST_PARTITIONS";

    [Theory]
    [InlineData("redis", 4096)]
    [InlineData("postgres", 4096)]
    [InlineData("mariadb", 4096)]
    [InlineData("sqlite", 512)]
    [InlineData("file", 512)]
    public async Task The_most_partitions_that_a_store_allows_run_evenly_and_survive_a_stop(string store, int limit)
    {
        var count = int.TryParse(Environment.GetEnvironmentVariable(CountVariable), out var chosen) ? chosen : limit;
        await using var hosts = new PartitionHosts(store, count);
        await hosts.StartAsync(election => election.AddPartitionedService<PartitionJournal.Service>(count));
        var (watch, cpu) = (Stopwatch.StartNew(), Environment.CpuUsage.TotalTime);
        Assert.Equal(limit, StoreCapabilities.Of(hosts.Nodes[0].Store).MaxPartitions);

        await hosts.UntilEvenAsync();
        Report("Three nodes are even");
        await hosts.UntilTermsHaveLastedAsync(new ElectionOptions().LeaseDuration * 2);
        Report("Every term has lasted two lease durations");
        await hosts.AssertHandoverAsync();
        Report("Two nodes are even");

        Assert.Empty(hosts.Journal.Overlaps);

        void Report(string step)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(
                $"{step} after {watch.Elapsed.TotalSeconds:0.0} s and " +
                $"{(Environment.CpuUsage.TotalTime - cpu).TotalSeconds:0.0} s of CPU time; so far " +
                $"{hosts.Journal.Starts} starts of {count} partitions, and {hosts.Warnings.Count} warnings.");
            cpu = Environment.CpuUsage.TotalTime;
            watch.Restart();
        }
    }
}
