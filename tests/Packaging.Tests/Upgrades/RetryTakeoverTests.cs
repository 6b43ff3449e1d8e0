using System.Globalization;
using AspireElection.UpgradeNode;

namespace AspireElection.Tests.Upgrades;

/// <summary>Kills a leader during the retry of an occurrence, so that a release without retries takes over.</summary>
[Collection(SdkCommands.Name)]
public sealed class RetryTakeoverTests
{
    private const int TicksToProveIdle = 5;

    [Fact]
    public async Task An_earlier_release_starts_no_run_for_a_retry_and_the_current_build_then_finishes_it()
    {
        var earlier = await NodeBuild.OfReleaseAsync(Releases.LastWithout(Releases.Retries));
        await using var cluster = new MixedCluster("postgres");
        await cluster.StartAsync(NodeBuild.Current, count: 2);
        var term = await cluster.UntilBalancedAsync();
        var leader = cluster.Nodes.Single(node => node.Id == term.Node);
        var old = await cluster.ReplaceAsync(cluster.Nodes.Single(node => node != leader), earlier);

        // Two occurrences come soon, and the next one only a minute later.
        var first = DateTimeOffset.UtcNow.AddSeconds(5);
        int[] seconds = [first.Second, first.AddSeconds(2).Second];
        var schedule = $"schedule {string.Join(',', seconds)}";
        await leader.SendAsync($"behave {BillingJob.Fails}");
        await Task.WhenAll(leader.SendAsync(schedule), old.SendAsync(schedule));
        await cluster.UntilAsync("two occurrences have started", () => Runs().Count >= 2);
        var failed = Runs()[0].Value!;
        await leader.SendAsync($"behave {BillingJob.Hangs}");
        await leader.SendAsync($"retry {BillingJob.JobName} {failed}");
        await cluster.UntilAsync("the retry has started", () => Runs().Count(run => run.Value == failed) == 2);

        await cluster.KillAsync(leader);
        await cluster.UntilAsync("the earlier release has scheduled its jobs", () =>
            cluster.Journal.RunsOf(Workload.TickJob).Count(run => run.Node == old.Id) >= TicksToProveIdle);
        // A node notices a changed schedule only after two seconds, and a manual job has nothing to retry.
        cluster.Start(NodeBuild.Current, string.Join(',', seconds));
        await cluster.StopAsync(old);
        await cluster.UntilAsync("the retry is repeated", () => Runs().Count(run => run.Value == failed) == 3);
        await cluster.StopAsync();

        Assert.DoesNotContain(Runs(), run => run.Node == old.Id && run.Value == failed);
        Assert.All(Runs().Select(run => DateTimeOffset.Parse(run.Value!, CultureInfo.InvariantCulture)), time =>
            Assert.True(time.Ticks % TimeSpan.TicksPerSecond == 0 && seconds.Contains(time.Second), $"{time:O}"));

        List<NodeEvent> Runs() => cluster.Journal.RunsOf(BillingJob.JobName);
    }
}
