using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using static AspireElection.Tests.StoredData.Parts.OccurrencesPart;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>The summary of an operator's backfill that has run one key, and omitted one for each reason.</summary>
internal sealed class LastCommandPart : FixturePart
{
    private const string Job = "last-command";
    private const string Included = "included: é";
    private const string Absent = "absent";
    private const string NotDue = "not-due";
    private const string Paused = "paused";
    private const string UnknownZone = "unknown-zone";
    private const string User = "Zoë";

    private static readonly DateTimeOffset Occurrence = NewYear(2010);

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        PartitionKey[] keys =
        [
            new(Included),
            new(Absent, Begins: NewYear(2100)),
            new(NotDue) { TimeZone = TimeZones.Tokyo },
            new(Paused) { IsPaused = true },
            new(UnknownZone) { TimeZone = "Mars/Olympus_Mons" },
        ];
        election.AddPartitionedJob(
            Job, Schedule, (_, _) => Task.FromResult(keys.AsEnumerable()), RunAsync, PartitionsPart.SettleQuickly);

        Task RunAsync(JobContext context, CancellationToken stopping)
        {
            node.AddRun(Job);
            return Task.CompletedTask;
        }
    }

    public override async Task RecordAsync(FixtureNode leader)
    {
        await leader.UntilKeyAsync(Job, Included, "is recorded", _ => true);
        var command = new OperatorCommand(OperatorCommand.RunOccurrence, Job, User) { ScheduledTime = Occurrence };
        var result = await JobCommandDispatcher.ExecuteAsync(leader.Election, command, TimeSpan.FromSeconds(20));
        Assert.True(result.HasEffect, $"{result}");
        await leader.UntilKeyAsync(Job, Included, "has run", state => state.LastRuns.Count > 0);
        await leader.UntilAsync("the summary is stored", async () => await ReadSummaryAsync(leader) is not null);
    }

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        var summary = await ReadSummaryAsync(standby);
        Assert.NotNull(summary);
        Assert.Equal((OperatorCommand.RunOccurrence, User, true), (summary.Verb, summary.By, summary.HasEffect));
        Assert.InRange(summary.At, recorded.RecordedAt.AddMinutes(-10), recorded.RecordedAt);
        Assert.Equal((1, Occurrence, Occurrence), (summary.Runs.Count, summary.Runs.First, summary.Runs.Last));
        Assert.Equal([Included], summary.Runs.Keys!.Names);
        Assert.Equal([Absent], summary.Runs.AbsentKeys!.Names);
        Assert.Equal([NotDue], summary.Runs.NotDueKeys!.Names);
        Assert.Equal([Paused], summary.Runs.PausedKeys!.Names);
        Assert.Equal([UnknownZone], summary.Runs.UnknownZoneKeys!.Names);
    }

    private static async Task<CommandSummary?> ReadSummaryAsync(FixtureNode node) =>
        (await JobCommands.ReadOrNoneAsync(node.Election.Store, FixtureNode.ElectionName, default)).LastOf(Job);
}
