using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>A job for the leader or for each tenant, which records its starts and behaves as a test says.</summary>
internal sealed class Billing(Deployment cluster, JobSchedule schedule, params string[] tenants)
{
    public List<JobContext> Starts { get; } = [];

    public int Running { get; private set; }

    /// <summary>One of succeeds, fails, waits (and throws when canceled) and returns (when canceled).</summary>
    public string Manner { get; set; } = "succeeds";

    public void Add(ElectionBuilder election) => _ = tenants.Length == 0
        ? election.AddLeaderJob("bill", schedule, RunAsync)
        : election.AddPartitionedJob(
            "bill", schedule, (_, _) => ListAsync(), RunAsync, o => o.MaxConcurrentRuns = 1);

    public Task UntilStartsAsync(int count) =>
        Poll.UntilAsync(() => Starts.Count >= count, $"{count} starts", within: TimeSpan.FromMinutes(3));

    public async Task<JobState> StateAsync()
    {
        if (tenants.Length == 0)
            return (await cluster.Replicas[^1].StateAsync("bill"))!;
        var map = await cluster.Replicas[^1].Node.GetPartitionsAsync("bill");
        return (await map.GetJobStateAsync(map.Partitions[^1]))!;
    }

    private Task<IEnumerable<string>> ListAsync() => Task.FromResult(tenants.AsEnumerable());

    private async Task RunAsync(JobContext context, CancellationToken token)
    {
        Starts.Add(context);
        Running++;
        if (Manner is "waits" or "returns")
            await Poll.Clock.PauseAsync(TimeSpan.FromHours(3), token);
        Running--;
        if (Manner == "fails")
            throw new IOException("No route.");
        if (Manner != "returns")
            token.ThrowIfCancellationRequested();
    }
}
