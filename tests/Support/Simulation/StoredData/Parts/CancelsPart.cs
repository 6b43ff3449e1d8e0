using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>A run-once job that was canceled while it ran.</summary>
internal sealed class CancelsPart : FixturePart
{
    private const string Canceled = "backfill";

    public override void Add(FixtureNode node, ElectionBuilder election) =>
        election.AddLeaderJob(Canceled, JobSchedule.Once("v1").InBackground(), (_, stopping) =>
        {
            node.AddRun(Canceled);
            return Task.Delay(Timeout.Infinite, stopping);
        });

    public override async Task RecordAsync(FixtureNode leader)
    {
        await leader.UntilJobAsync(Canceled, "is running", state => state.Status == LeaderJobStatus.Running);
        await leader.Election.CancelJobAsync(Canceled);
        await leader.UntilJobAsync(Canceled, "is canceled", state => state.LastRuns is [{ Outcome: "canceled" }]);
    }

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded) =>
        Assert.Equal("canceled", Assert.Single((await standby.GetJobAsync(Canceled)).LastRuns).Outcome);

    public override async Task CheckNewCommandsAsync(FixtureNode leader)
    {
        await leader.Election.RunJobAsync(Canceled);
        await leader.UntilAsync("the canceled job runs on request", () => leader.Runs.Contains(Canceled));
    }
}
