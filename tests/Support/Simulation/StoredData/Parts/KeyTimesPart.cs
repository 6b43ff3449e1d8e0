using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using static AspireElection.Tests.StoredData.Parts.OccurrencesPart;
using static AspireElection.Tests.StoredData.YearlyRuns;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>Keys that have ended, begun and been removed during a downtime, and one that has not begun.</summary>
internal sealed class KeyTimesPart : FixturePart
{
    private const string Job = "key-times";
    private const string Ended = "ended";
    private const string Added = "added";
    private const string Future = "future";
    private const string Removed = "removed: é";

    public override bool FollowsDowntime => true;

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        PartitionKey[] keys = node.CronTime == FixtureRecorder.DowntimeStart
            ? [new(Ended), new(Removed)]
            : [new(Ended, Ends: NewYear(2005)), new(Added, Begins: NewYear(2020)), new(Future, Begins: NewYear(2100))];
        election.AddPartitionedJob(
            Job, Schedule, (_, _) => Task.FromResult(keys.AsEnumerable()), RunAsync, PartitionsPart.SettleQuickly);

        Task RunAsync(JobContext context, CancellationToken stopping)
        {
            node.AddRun(FixtureNode.RunAt($"{Job} for {context.Partition!.Key}", context.ScheduledTime));
            return Task.CompletedTask;
        }
    }

    public override async Task RecordBeforeDowntimeAsync(FixtureNode leader)
    {
        foreach (var key in new[] { Ended, Removed })
            await leader.UntilKeyAsync(Job, key, "is scheduled", state => state.NextRun is not null);
    }

    public override async Task RecordAsync(FixtureNode leader)
    {
        foreach (var key in new[] { Ended, Added })
            await leader.UntilKeyAsync(Job, key, "has run", state => state.LastSuccess is not null);

        await leader.UntilKeyAsync(Job, Future, "is scheduled", state => state.NextRun is not null);
        await leader.UntilYearsAsync(Job, Years(2002, leader.LastYear), Removed);
    }

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var map = await standby.Election.GetPartitionsAsync(Job);
        Assert.Equal([Added, Ended, Future], map.Partitions.Select(partition => partition.Key));
        Assert.Null((await standby.FindKeyAsync(Job, Ended))!.NextRun);
        Assert.Equal(NewYear(2100), (await standby.FindKeyAsync(Job, Future))!.NextRun);
        Assert.Equal([2002, 2003], await standby.ListYearsAsync(Job, Ended));
        Assert.Equal(Years(2020, standby.LastYear - 1), await standby.ListYearsAsync(Job, Added));

        var removed = await standby.ListUnfinishedAsync(Job, Removed);
        Assert.Equal(Years(2002, standby.LastYear), removed.Select(run => run.ScheduledTime.Year));
        Assert.All(removed, run => Assert.True(run.IsKeyRemoved));
    }

    public override async Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded)
    {
        await leader.UntilAsync($"the node owns the partitions of '{Job}'", async () =>
            (await leader.Election.GetPartitionsAsync(Job)).Partitions.All(each => each.Owner == leader.Election.Id));
        await CheckStoredAsync(leader, recorded);
    }

    public override async Task CheckNewCommandsAsync(FixtureNode leader)
    {
        var selection = await leader.Election.RunAllPartitionsAsync(Job, NewYear(2020));
        Assert.Equal([Ended, Future], selection.OmittedKeys.Order(StringComparer.Ordinal));
        await leader.UntilYearsAsync(Job, Years(2021, leader.LastYear - 1), Added);

        await leader.Election.DismissUnfinishedRunsAsync(Job, new() { Key = Removed });
        await leader.UntilYearsAsync(Job, [], Removed);
    }
}
