using AspireElection.Hosting;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>A request for one key of a partitioned job that was served, and one for another that is pending.</summary>
internal sealed class KeyRequestsPart : FixturePart
{
    private const string Job = "reindex";

    private static readonly string ServedKey = PartitionsPart.Keys[0];
    private static readonly string PendingKey = PartitionsPart.Keys[1];

    public override void Add(FixtureNode node, ElectionBuilder election) => PartitionsPart.AddJob(node, Job);

    public override async Task RecordAsync(FixtureNode leader)
    {
        await PartitionsPart.UntilOwnedAsync(leader, Job);
        await leader.Election.RunPartitionAsync(Job, ServedKey);
        await PartitionsPart.UntilRunsAsync(leader, Job, ServedKey, 1);
    }

    public override Task RecordPendingAsync(FixtureNode standby) => standby.Election.RunPartitionAsync(Job, PendingKey);

    public override IEnumerable<string> GetPendingRuns(FixtureHeader recorded) => [$"{Job} for {PendingKey}"];

    public override Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded) =>
        PartitionsPart.UntilOwnedAsync(leader, Job);
}
