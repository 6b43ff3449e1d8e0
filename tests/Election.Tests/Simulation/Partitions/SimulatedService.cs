using AspireElection.Jobs;
using AspireElection.Tests.Simulation.Histories;
using AspireElection.Timing;

namespace AspireElection.Tests.Simulation.Partitions;

/// <summary>A partitioned service that takes time to start and to drain, and reports both to the checkers.</summary>
internal sealed class SimulatedService(Cluster cluster, ClusterProcess process, int index, SeededRandom random)
    : ILeaderJob
{
    public string Name => $"service-{index}";

    public JobSchedule Schedule => JobSchedule.WhileLeading;

    public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        var (clock, setup) = (process.Host.Clock, cluster.Setup);
        var run = new ServiceRun(process, index, context.Partition!.Key, context.Leadership, cluster.Now);
        cluster.Ownership.OnStarted(run);
        await clock.PauseAsync(TimeSpan.FromTicks(cluster.Ticks(setup.StartTime)), stopping);
        context.OnServiceStarted!();
        await clock.PauseAsync(Timeout.InfiniteTimeSpan, stopping);
        var drain = TimeSpan.FromTicks(random.NextInt64(cluster.Ticks(setup.DrainTime)));
        // The end of the term cuts the drain short, because the next term would otherwise wait for this run on a
        // semaphore, which resumes outside the simulation.
        await clock.PauseAsync(drain, context.Leadership.Lost);
        cluster.Ownership.OnEnded(run);
        throw new OperationCanceledException(stopping);
    }
}

/// <summary>One instance of a service, from its start until it has drained.</summary>
internal sealed record ServiceRun(
    ClusterProcess Process, int Service, string Key, Leadership Leadership, long StartedAt)
{
    public override string ToString() => $"{Process} in term {Leadership.Token} of partition {Service}/{Key}";
}
