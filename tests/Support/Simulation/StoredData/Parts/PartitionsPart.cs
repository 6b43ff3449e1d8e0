using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>The plans and checkpoints of a partitioned service, and a partitioned job that has run once.</summary>
internal sealed class PartitionsPart : FixturePart
{
    private const string Job = "sync";
    private const string Checkpoint = "position/ü";

    public static IReadOnlyList<string> Keys { get; } = ["Contoso", "Müller & Söhne"];

    public static void AddJob(FixtureNode node, string name) => AddJob(node, name, JobSchedule.Manual, (context, _) =>
    {
        node.AddRun($"{name} for {context.Partition!.Key}");
        return Task.CompletedTask;
    });

    public static void AddJob(
        FixtureNode node, string name, JobSchedule schedule, Func<JobContext, CancellationToken, Task> run) =>
        node.Builder.AddPartitionedJob(
            name, schedule, (_, _) => Task.FromResult<IEnumerable<string>>(Keys), run, SettleQuickly);

    public static void SettleQuickly(PartitionOptions options) => options.SettlingTime = TimeSpan.FromMilliseconds(50);

    public static Task UntilOwnedAsync(FixtureNode node, string name) =>
        node.UntilAsync($"the node owns the partitions of '{name}'", async () =>
            (await node.Election.GetPartitionsAsync(name)).Partitions.Count(p => p.Owner == node.Election.Id) ==
                Keys.Count);

    public static Task UntilRunsAsync(FixtureNode node, string name, string key, int count) =>
        node.UntilAsync($"'{name}' has run {count} times for {key}", async () =>
        {
            var map = await node.Election.GetPartitionsAsync(name);
            return (await map.GetJobStateAsync(map.Find(key)!))?.Runs == count;
        });

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        election.Services.AddSingleton(new ReportRun(node.AddRun));
        election.AddPartitionedService<Consumer>(2, SettleQuickly);
        AddJob(node, Job);
    }

    public override async Task RecordAsync(FixtureNode leader)
    {
        await leader.UntilAsync(
            "the checkpoints are written",
            () => leader.Runs.Count(run => run.StartsWith(nameof(Consumer), StringComparison.Ordinal)) == 2);
        await UntilOwnedAsync(leader, Job);
        await leader.Election.RunJobAsync(Job);
        foreach (var key in Keys)
            await UntilRunsAsync(leader, Job, key, 1);
    }

    public override async Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded)
    {
        // A node on standby does not plan, so it can only have read the keys.
        var map = await standby.Election.GetPartitionsAsync(Job);
        Assert.Equal(Keys, map.Partitions.Select(partition => partition.Key));
        foreach (var partition in map.Partitions)
            Assert.Equal(1, (await map.GetJobStateAsync(partition))?.Runs);
    }

    public override IEnumerable<string> GetPendingRuns(FixtureHeader recorded) =>
        [$"Consumer 0 from 0{FixtureNode.Text}", $"Consumer 1 from 1{FixtureNode.Text}"];

    public override Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded) => UntilOwnedAsync(leader, Job);

    private delegate void ReportRun(string run);

    private sealed class Consumer(PartitionContext partition, ReportRun report) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            var found = await partition.ReadCheckpointAsync(Checkpoint, cancellationToken);
            await partition.WriteCheckpointAsync(Checkpoint, partition.Key + FixtureNode.Text, cancellationToken);
            report($"{nameof(Consumer)} {partition.Key} from {found}");
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
