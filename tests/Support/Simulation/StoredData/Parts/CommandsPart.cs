using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>A pause and a run request that the leader has applied, and one of each that no leader has seen.</summary>
internal sealed class CommandsPart : FixturePart
{
    private const string Paused = "paused";
    private const string PendingPause = "pending-pause";
    private const string Served = "served-request";
    private const string PendingRequest = "pending-request";

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        node.AddJob(Paused, JobSchedule.Every(FixtureNode.ShortDelay));
        node.AddJob(PendingPause, JobSchedule.Every(FixtureNode.ShortDelay));
        node.AddJob(Served, JobSchedule.Manual);
        node.AddJob(PendingRequest, JobSchedule.Manual);
    }

    public override async Task RecordAsync(FixtureNode leader)
    {
        await leader.UntilRunsAsync(Paused, 1);
        await leader.Election.PauseJobAsync(Paused);
        await leader.UntilJobAsync(Paused, "is paused", state => state.IsPaused);
        await leader.Election.RunJobAsync(Served);
        await leader.UntilRunsAsync(Served, 1);
    }

    public override async Task RecordPendingAsync(FixtureNode standby)
    {
        await standby.Election.PauseJobAsync(PendingPause);
        await standby.Election.RunJobAsync(PendingRequest);
    }

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        Assert.True((await standby.GetJobAsync(Paused)).IsPaused);
        Assert.Equal(1, (await standby.GetJobAsync(Served)).Runs);
    }

    public override IEnumerable<string> GetPendingRuns(FixtureHeader recorded) => [PendingRequest];

    public override async Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded)
    {
        Assert.True((await leader.GetJobAsync(Paused)).IsPaused);
        Assert.True((await leader.GetJobAsync(PendingPause)).IsPaused);
    }

    public override async Task CheckNewCommandsAsync(FixtureNode leader)
    {
        await leader.Election.ResumeJobAsync(Paused);
        await leader.Election.RunJobAsync(Served);
        await leader.UntilJobAsync(Paused, "is resumed", state => !state.IsPaused);
        await leader.UntilRunsAsync(Served, 2);
    }
}
