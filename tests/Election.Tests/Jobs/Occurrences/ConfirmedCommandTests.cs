using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.JobViews;
using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;
using static AspireElection.Jobs.OperatorCommand;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>Tests what an operator learns about a command before and after it is stored.</summary>
public sealed class ConfirmedCommandTests
{
    [Theory]
    [InlineData(DismissRange, 3, 0, 1, "a, b")]
    [InlineData(RetryRange, 3, 0, 1, "a, b")]
    [InlineData(Dismiss, 2, 0, 0, "a, b")]
    [InlineData(Retry, 2, 0, 0, "a, b")]
    [InlineData(RunOccurrence, 3, 0, 0, "a, b, c")]
    [InlineData(Run, 1, 1, 1, "b")]
    public void A_preview_changes_nothing_and_has_the_runs_that_the_command_then_affects(
        string verb, long count, double first, double last, string keys) => Deployment.Run(async cluster =>
    {
        var job = await FailAsync(cluster);
        var command = new OperatorCommand(verb, Tenants.Name, "'ann'") { ScheduledTime = job[0] };
        var starts = job.Starts.Count;

        var preview = await ExecuteAsync(job, command with { IsPreview = true });
        await cluster.DelayAsync(30);
        Assert.True(preview.IsUnconfirmed);
        Assert.Equal((3, starts), ((await job.UnfinishedAsync()).Count, job.Starts.Count));
        Assert.Null(await ReadLastAsync(job));

        await ExecuteAsync(job, command with { MaxRuns = preview.Runs.Count });
        await cluster.DelayAsync(30);
        var stored = (await ReadLastAsync(job))!;
        Assert.Equal((verb, "'ann'"), (stored.Verb, stored.By));
        Assert.All([preview.Runs, stored.Runs], runs => Assert.Equal(
            (count, job[first], job[last], keys), (runs.Count, runs.First, runs.Last, $"{runs.Keys}")));
        Assert.Equal(count, job.Starts.Count - starts + 3 - (await job.UnfinishedAsync()).Count);
    });

    [Fact]
    public void A_command_for_more_runs_than_were_confirmed_is_not_stored() => Deployment.Run(async cluster =>
    {
        var job = await FailAsync(cluster);

        var result = await ExecuteAsync(job, new(DismissRange, Tenants.Name, "'ann'") { MaxRuns = 2 });
        await cluster.DelayAsync(30);

        Assert.Equal((true, 3), (result.IsUnconfirmed, result.Runs.Count));
        Assert.Equal(3, (await job.UnfinishedAsync()).Count);
    });

    [Fact]
    public void A_dismissal_says_that_it_leaves_a_run_that_is_still_being_attempted() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster) { Fails = (_, _) => true };
        await job.StartAsync();
        await job.UntilAsync(1.1);
        var command = new OperatorCommand(DismissRange, Tenants.Name, "'ann'");
        var text = new JobCommandText(new JobLine("shop", await job.StateAsync()), cluster.Now);
        const string Spared = "1 unfinished run is still being attempted. To dismiss it, cancel the run first.";

        var first = await ExecuteAsync(job, command);
        await cluster.DelayAsync(10);
        var second = await ExecuteAsync(job, command);

        Assert.Matches($"^Dismissed 1 run of bill for .* UTC. {Spared}$", text.Result(first.Summary!));
        Assert.Equal(Spared, text.Refusal(command, second));
    });

    [Theory]
    [InlineData("{}")]
    [InlineData("[")]
    [InlineData("""{"verb":"run","at":"0001-01-01T00:00:00Z","runs":{"count":1}}""")]
    public void A_damaged_last_command_is_ignored(string json) =>
        Assert.Null(new JobCommands(new Dictionary<string, string> { ["last/bill"] = json }).LastOf("bill"));

    /// <summary>Leaves failed runs of a and b for night 0, and of b for night 1.</summary>
    private static async Task<Tenants> FailAsync(Deployment cluster)
    {
        var job = new Tenants(cluster, "a", "b", "c") { Retry = JobRetry.Never };
        job.Fails = (key, night) => key == "b" || (key == "a" && night == 0);
        await job.StartAsync();
        await job.UntilAsync(1.1);
        return job;
    }

    private static Task<DispatchResult> ExecuteAsync(Tenants job, OperatorCommand command) =>
        JobCommandDispatcher.ExecuteAsync(job.Node, command, TimeSpan.FromMinutes(1));

    private static async Task<CommandSummary?> ReadLastAsync(Tenants job) =>
        (await job.Node.Work.Operator.Store.ReadAsync(default)).LastOf(Tenants.Name);
}
