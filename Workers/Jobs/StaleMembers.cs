using AspireElection.Jobs;
using Microsoft.Extensions.Options;

namespace AspireElection.Workers.Jobs;

/// <summary>
/// An example of a cleanup job, which removes members whose heartbeats have stopped. Your application does not need
/// it, because the library's leader already removes them.
/// </summary>
internal sealed class StaleMembers(
    ILeaderElection election, IOptionsMonitor<ElectionOptions> options, IServiceProvider services) : ILeaderJob
{
    private readonly ElectionOptions _options = options.Get(election.Election);

    public string Name => "stale-members";

    public JobSchedule Schedule => JobSchedule.Every(NodeTimeout);

    private TimeSpan NodeTimeout => _options.NodeTimeout ?? _options.LeaseDuration * 3;

    public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        var store = services.GetRequiredKeyedService<IElectionStore>(context.Term.Election);
        await store.RemoveStaleAsync(context.Term.Election, NodeTimeout, stopping);
        return JobOutcome.Done;
    }
}
