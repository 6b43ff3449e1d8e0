using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>An occurrence that has succeeded, and one that has failed and waits for its second attempt.</summary>
internal sealed class CronPart : FixturePart
{
    private const string Succeeded = "report";
    private const string Retried = "export";

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        node.AddJob(Succeeded, node.Cron);
        var retry = new JobRetry { InitialDelay = FixtureNode.ShortDelay, MaxDelay = FixtureNode.ShortDelay };
        election.AddLeaderJob(Retried, node.Cron, ExportAsync, retry);

        Task ExportAsync(JobContext context, CancellationToken stopping)
        {
            node.AddRun(FixtureNode.RunAt(Retried, context.ScheduledTime));
            return node.Id == FixtureNode.Earlier ? throw new IOException("The disk is full.") : Task.CompletedTask;
        }
    }

    public override async Task RecordAsync(FixtureNode leader)
    {
        await leader.UntilRunsAsync(Succeeded, 1);
        await leader.UntilJobAsync(Retried, "has failed", state => state.LastError is not null);
    }

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var succeeded = await standby.GetJobAsync(Succeeded);
        Assert.Equal(recorded.CronTime.AddDays(1), succeeded.NextRun);
        Assert.Equal(recorded.Token, Assert.Single(succeeded.LastRuns).Term);
        Assert.Contains("The disk is full.", (await standby.GetJobAsync(Retried)).LastError);
    }

    public override IEnumerable<string> GetPendingRuns(FixtureHeader recorded) =>
        [FixtureNode.RunAt(Retried, recorded.CronTime)];
}
