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

    public async Task PlanAsync(PartitionPlan plan, bool isService = true)
    {
        _plan = plan;
        await WriteAsync(PartitionElections.Plan(_prefix), "plan", PlanFormat.Write(plan));
        var supplement = PlanSupplement.Of(plan, new Dictionary<string, KeyListing>());
        await WriteAsync(PartitionElections.Plan(_prefix), "supplement", SupplementFormat.Write(supplement));
        await WriteAsync(JobCommands.ElectionOf(election), $"partitioned/{service}", isService ? "service" : "job");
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

    public async Task RecordAsync(string key, JobState state, params PastRun[] runs)
    {
        var ledger = PartitionElections.Partition(_prefix, key, _plan.Count > 0);
        await WriteAsync(ledger, JobState.KeyPrefix + service, state.ToJson());
        await WriteAsync(ledger, JobState.KeyPrefix + service + PastRun.KeySuffix, PastRun.ToJson(runs));
    }

    private async Task WriteAsync(string ledger, string key, string value)
    {
        var grant = await store.AcquireAsync(new Candidacy(ledger, Node("writer"), TimeSpan.FromHours(1)), default);
        await store.WriteAsync(grant.Term, key, value, default);
        await store.ReleaseAsync(grant.Term, default);
    }
}
