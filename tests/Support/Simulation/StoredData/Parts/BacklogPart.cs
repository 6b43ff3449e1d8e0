using AspireElection.Hosting;
using AspireElection.Jobs;
using static AspireElection.Tests.StoredData.YearlyRuns;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>
/// Two jobs with more than 20 missed occurrences. One has served the dismissal and the retry of a range, and those of
/// the other are pending.
/// </summary>
internal sealed class BacklogPart : FixturePart
{
    private const string Served = "served-ranges";
    private const string Pending = "pending-ranges";
    private const int FailingYear = 2004;

    private static readonly string[] Jobs = [Served, Pending];

    public override bool FollowsDowntime => true;

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        foreach (var job in Jobs)
            election.AddLeaderJob(job, OccurrencesPart.Schedule, RunAsync);

        Task RunAsync(JobContext context, CancellationToken stopping)
        {
            node.AddRun(FixtureNode.RunAt(context.Name, context.ScheduledTime));
            return context.ScheduledTime.Year == FailingYear ? throw new IOException("No route.") : Task.CompletedTask;
        }
    }

    public override async Task RecordBeforeDowntimeAsync(FixtureNode leader)
    {
        foreach (var job in Jobs)
            await leader.UntilJobAsync(job, "is scheduled", state => state.NextRun is not null);
    }

    public override async Task RecordAsync(FixtureNode leader)
    {
        foreach (var job in Jobs)
            await leader.UntilRunsAsync(job, 1);

        await SendCommandsAsync(leader, Served);
        await leader.UntilYearsAsync(Served, ListRemaining(leader));
    }

    public override Task RecordPendingAsync(FixtureNode standby) => SendCommandsAsync(standby, Pending);

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        await CheckRemainingAsync(standby, Served);
        Assert.Equal(Years(2002, standby.LastYear - 1), await standby.ListYearsAsync(Pending));
    }

    public override IEnumerable<string> GetPendingRuns(FixtureHeader recorded) =>
        [RunIn(Pending, FailingYear), RunIn(Pending, 2005)];

    public override async Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded)
    {
        await leader.UntilYearsAsync(Pending, ListRemaining(leader));
        foreach (var job in Jobs)
            await CheckRemainingAsync(leader, job);
    }

    public override async Task CheckNewCommandsAsync(FixtureNode leader)
    {
        Assert.Equal(1, await leader.Election.RetryUnfinishedRunsAsync(Served, Between(2006, 2006)));
        await leader.UntilYearsAsync(Served, ListRemaining(leader).Except([2006]));
        await leader.Election.DismissUnfinishedRunsAsync(Served, RunFilter.All);
        await leader.UntilYearsAsync(Served, []);

        var runs = leader.Runs.Where(run => run.StartsWith(Served, StringComparison.Ordinal));
        Assert.Equal([RunIn(Served, 2006)], runs);
    }

    private static List<int> ListRemaining(FixtureNode node) => [FailingYear, .. Years(2006, node.LastYear - 1)];

    private static async Task SendCommandsAsync(FixtureNode node, string job)
    {
        Assert.Equal(2, await node.Election.DismissUnfinishedRunsAsync(job, Between(2002, 2003)));
        Assert.Equal(2, await node.Election.RetryUnfinishedRunsAsync(job, Between(FailingYear, 2005)));
    }

    private static async Task CheckRemainingAsync(FixtureNode node, string job)
    {
        var runs = await node.ListUnfinishedAsync(job);
        Assert.Equal(ListRemaining(node), runs.Select(run => run.ScheduledTime.Year));
        Assert.Equal(("failed", 1), (runs[0].Outcome, runs[0].Attempts));
        Assert.All(runs.Skip(1), run => Assert.Equal(("missed", 0, false), (run.Outcome, run.Attempts, run.IsOwed)));

        var state = await node.GetJobAsync(job);
        Assert.Equal((runs.Count, 20), (state.UnfinishedCount, state.UnfinishedRuns.Count));
    }
}
