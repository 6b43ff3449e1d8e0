using AspireElection.Hosting;
using AspireElection.Jobs;
using static AspireElection.Tests.StoredData.YearlyRuns;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>
/// A job that runs every occurrence, and was stopped while it caught up. It owes an occurrence that has failed, one
/// that was interrupted, and those that it has not reached.
/// </summary>
internal sealed class OwedPart : FixturePart
{
    private const string Job = "owed";
    private const int FailingYear = 2003;
    private const int InterruptedYear = 2005;

    public override bool FollowsDowntime => true;

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        var retry = new JobRetry { InitialDelay = FixtureNode.ShortDelay, MaxDelay = FixtureNode.ShortDelay };
        election.AddLeaderJob(Job, OccurrencesPart.Schedule.RunEveryOccurrence(), RunAsync, retry);

        Task RunAsync(JobContext context, CancellationToken stopping)
        {
            node.AddRun(FixtureNode.RunAt(Job, context.ScheduledTime));
            return (node.Id, context.ScheduledTime.Year) switch
            {
                (FixtureNode.Earlier, FailingYear) => throw new IOException("The archive is locked."),
                (FixtureNode.Earlier, InterruptedYear) => Task.Delay(Timeout.Infinite, stopping),
                _ => Task.CompletedTask,
            };
        }
    }

    public override Task RecordBeforeDowntimeAsync(FixtureNode leader) =>
        leader.UntilJobAsync(Job, "is scheduled", state => state.NextRun is not null);

    public override Task RecordAsync(FixtureNode leader) =>
        leader.UntilAsync($"'{Job}' hangs", () => leader.Runs.Contains(RunIn(Job, InterruptedYear)));

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var runs = await standby.ListUnfinishedAsync(Job);
        Assert.Equal(ListOwed(recorded), runs.Select(run => run.ScheduledTime.Year));
        Assert.All(runs, run => Assert.True(run.IsOwed));
        Assert.Equal([("failed", 1), ("interrupted", 1)], runs.Take(2).Select(run => (run.Outcome, run.Attempts)));
        Assert.Contains("The archive is locked.", runs[0].Error);
    }

    public override IEnumerable<string> GetPendingRuns(FixtureHeader recorded) =>
        ListOwed(recorded).Select(year => RunIn(Job, year));

    public override Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded) =>
        leader.UntilYearsAsync(Job, []);

    private static List<int> ListOwed(FixtureHeader recorded) =>
        [FailingYear, .. Years(InterruptedYear, recorded.CronTime.Year)];
}
