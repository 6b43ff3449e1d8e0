using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>Backfills and a dismissal that one cron job has served, and one of each that waits for another.</summary>
/// <param name="key">The only partition that the commands name, or null for jobs of the leader.</param>
internal sealed class OccurrencesPart(string? key) : FixturePart
{
    private static readonly DateTimeOffset Succeeding = NewYear(2001);
    private static readonly DateTimeOffset Failing = NewYear(2002);
    private static readonly DateTimeOffset Later = NewYear(2003);

    private readonly string _served = key is null ? "served-occurrences" : "served-key-occurrences";
    private readonly string _pending = key is null ? "pending-occurrences" : "pending-key-occurrences";

    /// <summary>So rare that only requests start runs.</summary>
    public static JobSchedule Schedule { get; } = JobSchedule.Cron("0 0 1 1 *");

    public static DateTimeOffset NewYear(int year) => new(year, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        foreach (var job in new[] { _served, _pending })
        {
            if (key is null)
                election.AddLeaderJob(job, Schedule, RunAsync);
            else
                PartitionsPart.AddJob(node, job, Schedule, RunAsync);
        }

        Task RunAsync(JobContext context, CancellationToken stopping)
        {
            node.AddRun(Describe(context.Name, context.Partition?.Key, context.ScheduledTime));
            return context.ScheduledTime == Failing ? throw new IOException("No route.") : Task.CompletedTask;
        }
    }

    public override async Task RecordAsync(FixtureNode leader)
    {
        await UntilOwnedAsync(leader);
        await leader.Election.RunOccurrenceAsync(_served, Succeeding, key);
        await FailAsync(leader, _served);
        await FailAsync(leader, _pending);
        Assert.True(await leader.Election.DismissOccurrenceAsync(_served, Failing, key));
        await UntilListedAsync(leader, _served, []);
        // A dismissal that was served again would remove this second failure.
        await FailAsync(leader, _served);
    }

    public override async Task RecordPendingAsync(FixtureNode standby)
    {
        Assert.True(await standby.Election.DismissOccurrenceAsync(_pending, Failing, key));
        await standby.Election.RunOccurrenceAsync(_pending, Later, key);
    }

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        Assert.Equal([Failing], await ListAsync(standby, _served));
        Assert.Equal([Failing], await ListAsync(standby, _pending));
    }

    public override IEnumerable<string> GetPendingRuns(FixtureHeader recorded) => [Describe(_pending, key, Later)];

    public override async Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded)
    {
        await UntilOwnedAsync(leader);
        await UntilListedAsync(leader, _pending, []);
    }

    public override async Task CheckNewCommandsAsync(FixtureNode leader)
    {
        // Commands are served in order, so the end of this run shows that no earlier one is left.
        await leader.Election.RunOccurrenceAsync(_served, Later, key);
        await leader.UntilAsync($"'{_served}' has served a new backfill", async () =>
            await ReadAsync(leader, _served) is { LastRuns: [.., var last] } && last.ScheduledTime == Later);

        var runs = leader.Runs.Where(run => run.StartsWith(_served, StringComparison.Ordinal));
        Assert.Equal([Describe(_served, key, Later)], runs);
        Assert.Equal([Failing], await ListAsync(leader, _served));
    }

    private static string Describe(string job, string? partition, DateTimeOffset time) =>
        FixtureNode.RunAt(partition is null ? job : $"{job} for {partition}", time);

    private async Task UntilOwnedAsync(FixtureNode leader)
    {
        if (key is null)
            return;

        await PartitionsPart.UntilOwnedAsync(leader, _served);
        await PartitionsPart.UntilOwnedAsync(leader, _pending);
    }

    private async Task FailAsync(FixtureNode leader, string job)
    {
        await leader.Election.RunOccurrenceAsync(job, Failing, key);
        await UntilListedAsync(leader, job, [Failing]);
    }

    private Task UntilListedAsync(FixtureNode node, string job, DateTimeOffset[] times) => node.UntilAsync(
        $"'{job}' has {times.Length} unfinished runs", async () => times.SequenceEqual(await ListAsync(node, job)));

    private async Task<List<DateTimeOffset>> ListAsync(FixtureNode node, string job) =>
        [.. (await ReadAsync(node, job))?.UnfinishedRuns.Select(run => run.ScheduledTime!.Value) ?? []];

    private async Task<JobState?> ReadAsync(FixtureNode node, string job)
    {
        if (key is null)
            return await node.FindJobAsync(job);

        var map = await node.Election.GetPartitionsAsync(job);
        return await map.GetJobStateAsync(map.Find(key)!);
    }
}
