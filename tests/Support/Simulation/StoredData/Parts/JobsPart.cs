using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>A run-once job that is done, and a periodic job whose next run is a day away.</summary>
internal sealed class JobsPart : FixturePart
{
    private const string Once = "seed";
    private const string Daily = "cleanup";

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        node.AddJob(Once, JobSchedule.Once("v1"));
        node.AddJob(Daily, JobSchedule.Every(TimeSpan.FromDays(1)));
    }

    public override async Task RecordAsync(FixtureNode leader)
    {
        await leader.UntilRunsAsync(Once, 1);
        await leader.UntilRunsAsync(Daily, 1);
    }

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var once = await standby.GetJobAsync(Once);
        Assert.Equal((LeaderJobStatus.Done, "v1", 1), (once.Status, once.DoneVersion, once.Runs));
        var daily = await standby.GetJobAsync(Daily);
        Assert.Equal((1, recorded.Token, FixtureNode.Earlier), (daily.Runs, daily.LastTerm, daily.LastNode));
    }

    public override async Task CheckNewCommandsAsync(FixtureNode leader)
    {
        await leader.Election.RunJobAsync(Daily);
        await leader.UntilRunsAsync(Daily, 2);
    }
}
