using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using static AspireElection.Tests.StoredData.Parts.OccurrencesPart;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>
/// A job that runs every occurrence, and whose keys were the same after a downtime, so that the time of the last
/// listing is stored apart from the plan. Without that time, a key that the first leader imports would run for the
/// whole downtime, instead of listing it.
/// </summary>
internal sealed class ListingsPart : FixturePart
{
    private const string Job = "listings";
    private const string Known = "known";
    private const string Imported = "imported";

    public override bool FollowsDowntime => true;

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        List<PartitionKey> keys = [new(Known, Ends: NewYear(2004))];
        if (node.Id == FixtureNode.Current)
            keys.Add(new(Imported, Begins: NewYear(2001)));

        election.AddPartitionedJob(
            Job,
            Schedule.RunEveryOccurrence(),
            (_, _) => Task.FromResult(keys.AsEnumerable()),
            RunAsync,
            PartitionsPart.SettleQuickly);

        Task RunAsync(JobContext context, CancellationToken stopping)
        {
            node.AddRun(FixtureNode.RunAt($"{Job} for {context.Partition!.Key}", context.ScheduledTime));
            return Task.CompletedTask;
        }
    }

    public override Task RecordBeforeDowntimeAsync(FixtureNode leader) =>
        leader.UntilKeyAsync(Job, Known, "is scheduled", state => state.NextRun is not null);

    public override Task RecordAsync(FixtureNode leader) =>
        leader.UntilKeyAsync(Job, Known, "has caught up", state => state is { LastSuccess: not null, OwedCount: 0 });

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var state = await standby.FindKeyAsync(Job, Known);
        Assert.Equal([NewYear(2002), NewYear(2003)], state!.LastRuns.Select(run => run.ScheduledTime!.Value));
        Assert.Empty(await standby.ListUnfinishedAsync(Job, Known));
    }

    public override async Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded)
    {
        var next = NewYear(leader.LastYear + 1);
        await leader.UntilKeyAsync(Job, Imported, "waits for the next year", state => state.NextRun == next);
        var unfinished = await leader.ListUnfinishedAsync(Job, Imported);
        Assert.Equal(leader.LastYear - 2001, unfinished.Count(run => !run.IsOwed));
    }
}
