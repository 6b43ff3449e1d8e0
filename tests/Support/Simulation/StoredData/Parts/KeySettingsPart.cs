using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using static AspireElection.Tests.StoredData.Parts.OccurrencesPart;
using static AspireElection.Tests.StoredData.YearlyRuns;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>
/// A key with a time zone, a paused key that has moved and owes occurrences of its earlier zone, and a key that has
/// ended and is renewed late. The first leader's key source fails at first, so only the stored settings can apply.
/// </summary>
internal sealed class KeySettingsPart : FixturePart
{
    private const string Job = "key-settings";
    private const string Zoned = "zoned: é";
    private const string Held = "held";
    private const string Renewed = "renewed";

    private static readonly TimeSpan TokyoOffset = TimeSpan.FromHours(9);

    private volatile bool _hasSourceRecovered;

    public override bool FollowsDowntime => true;

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        var heldZone = node.CronTime == FixtureRecorder.DowntimeStart ? TimeZones.Tokyo : TimeZones.NewYork;
        var zoned = new PartitionKey(Zoned, Begins: NewYear(2100)) { TimeZone = TimeZones.Tokyo };
        var held = new PartitionKey(Held, Ends: NewYear(2003).AddMonths(6)) { TimeZone = heldZone };
        election.AddPartitionedJob(Job, Schedule.RunEveryOccurrence(), GetKeysAsync, RunAsync, options =>
        {
            PartitionsPart.SettleQuickly(options);
            options.KeyRefreshPeriod = TimeSpan.FromMilliseconds(200);
        });

        Task<IEnumerable<PartitionKey>> GetKeysAsync(IServiceProvider services, CancellationToken stopping)
        {
            if (node.Id == FixtureNode.Current && !_hasSourceRecovered)
                throw new IOException("The table of tenants is locked.");

            var renewed = new PartitionKey(Renewed, Ends: NewYear(_hasSourceRecovered ? 2006 : 2003));
            PartitionKey[] keys = [zoned, held with { IsPaused = !_hasSourceRecovered }, renewed];
            return Task.FromResult(keys.AsEnumerable());
        }

        Task RunAsync(JobContext context, CancellationToken stopping)
        {
            node.AddRun(RunOf(context.Partition!.Key, context.Occurrence));
            return Task.CompletedTask;
        }
    }

    public override async Task RecordBeforeDowntimeAsync(FixtureNode leader)
    {
        foreach (var key in new[] { Zoned, Held, Renewed })
            await leader.UntilKeyAsync(Job, key, "is recorded", _ => true);
    }

    public override async Task RecordAsync(FixtureNode leader)
    {
        await leader.UntilKeyAsync(Job, Renewed, "has run", state => state is { LastSuccess: not null, OwedCount: 0 });
        await leader.UntilKeyAsync(
            Job, Held, "has moved", state => state.Schedule.EndsWith(TimeZones.NewYork, StringComparison.Ordinal));
    }

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        Assert.Equal(NewYearInTokyo(2101), (await standby.FindKeyAsync(Job, Zoned))!.NextRun);
        var owed = await standby.ListUnfinishedAsync(Job, Held);
        Assert.Equal([NewYearInTokyo(2002), NewYearInTokyo(2003)], owed.Select(run => run.ScheduledTime));
        Assert.Empty(await standby.ListUnfinishedAsync(Job, Renewed));
    }

    public override async Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded)
    {
        await leader.UntilAsync($"the node owns the partitions of '{Job}'", async () =>
            (await leader.Election.GetPartitionsAsync(Job)).Partitions.All(each => each.Owner == leader.Election.Id));
        await CheckStoredAsync(leader, recorded);
    }

    public override async Task CheckNewCommandsAsync(FixtureNode leader)
    {
        _hasSourceRecovered = true;
        await leader.UntilYearsAsync(Job, Years(2003, 2005), Renewed);
        await leader.UntilYearsAsync(Job, [], Held);
        Assert.Equal(
            [RunOf(Held, NewYearInTokyo(2002)), RunOf(Held, NewYearInTokyo(2003))],
            leader.Runs.Where(run => run.StartsWith(Job, StringComparison.Ordinal)));
    }

    private static DateTimeOffset NewYearInTokyo(int year) => new(year, 1, 1, 0, 0, 0, TokyoOffset);

    private static string RunOf(string key, DateTimeOffset occurrence) =>
        FixtureNode.RunAt($"{Job} for {key}", occurrence);
}
