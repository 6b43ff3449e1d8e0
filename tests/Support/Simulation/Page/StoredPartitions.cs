using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Stores;

namespace AspireElection.Tests.Page;

/// <summary>Writes the records of a partitioned service to a store as its nodes would, without running it.</summary>
internal sealed class StoredPartitions(IElectionStore store, string election, string service)
{
    private readonly string _prefix = PartitionElections.PrefixOf(election, service);
    private PartitionPlan _plan = PartitionPlan.Unassigned(0);

    public static CandidateId Node(string name) => new(name, "1");

    public async Task PlanAsync(PartitionPlan plan)
    {
        _plan = plan;
        await WriteAsync(PartitionElections.Plan(_prefix), "plan", PlanFormat.Write(plan));
        await WriteAsync(JobCommands.ElectionOf(election), $"partitioned/{service}", "service");
    }

    /// <param name="node">The node that reports.</param>
    /// <param name="states">One character of <see cref="SlotState"/> per partition.</param>
    public async Task ReportAsync(string node, IEnumerable<char> states)
    {
        var report = new NodeReport(
            1, _plan.Count, PartitionElections.MaxPartitions, TimeSpan.FromHours(1),
            [.. states.Select(state => (SlotState)state)], null);
        await store.HeartbeatAsync(
            new Member(PartitionElections.Plan(_prefix), Node(node), Role.Follower, 0, report.ToText(), 0), default);
    }

    public Task RecordErrorAsync(string key, string error) => WriteAsync(
        PartitionElections.Partition(_prefix, key, _plan.Count > 0),
        JobState.KeyPrefix + service,
        $$"""{"job":"{{service}}","schedule":"manual","state":"failed","lastError":"{{error}}"}""");

    private async Task WriteAsync(string ledger, string key, string value)
    {
        var grant = await store.AcquireAsync(new Candidacy(ledger, Node("writer"), TimeSpan.FromHours(1)), default);
        await store.WriteAsync(grant.Term, key, value, default);
        await store.ReleaseAsync(grant.Term, default);
    }
}
