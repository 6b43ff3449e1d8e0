using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>Two occurrences that have failed for good, with their stack frames. A retry of one is pending.</summary>
internal sealed class UnfinishedRunsPart : FixturePart
{
    private const string Failed = "billing";
    private const string PendingRetry = "pending-retry";

    private static readonly string[] Jobs = [Failed, PendingRetry];

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        foreach (var job in Jobs)
            election.AddLeaderJob(job, node.Cron, (context, _) => ChargeAsync(node, job, context), JobRetry.Never);
    }

    public override async Task RecordAsync(FixtureNode leader)
    {
        foreach (var job in Jobs)
            await leader.UntilJobAsync(job, "has an unfinished run", state => state.UnfinishedRuns.Count == 1);
    }

    public override Task RecordPendingAsync(FixtureNode standby) =>
        standby.Election.RetryJobAsync(PendingRetry, standby.CronTime);

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var state = await standby.GetJobAsync(Failed);
        var run = Assert.Single(state.UnfinishedRuns);
        Assert.Equal((recorded.CronTime, "failed"), (run.ScheduledTime, run.Outcome));
        Assert.Contains("The card was declined.", run.Error);
        Assert.Contains(state.View.FindSite(run)?.Frames ?? [], frame => frame.Contains(".ChargeAsync"));
    }

    public override IEnumerable<string> GetPendingRuns(FixtureHeader recorded) =>
        [FixtureNode.RunAt(PendingRetry, recorded.CronTime)];

    public override async Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded)
    {
        await leader.UntilJobAsync(PendingRetry, "has no unfinished run", state => state.UnfinishedRuns.Count == 0);
        Assert.Single((await leader.GetJobAsync(Failed)).UnfinishedRuns);
    }

    private static async Task ChargeAsync(FixtureNode node, string job, JobContext context)
    {
        node.AddRun(FixtureNode.RunAt(job, context.ScheduledTime));
        // The JIT compiler could inline a synchronous method, which would then have no stack frame.
        await Task.Yield();
        if (node.Id == FixtureNode.Earlier)
            throw new IOException("The card was declined.");
    }
}
