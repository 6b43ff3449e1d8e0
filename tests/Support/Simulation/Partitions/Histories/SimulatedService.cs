using AspireElection.Jobs;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Jobs.Histories;
using AspireElection.Timing;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Partitions.Histories;

/// <summary>A partitioned service that takes time to start and to drain, and reports both to the checkers.</summary>
internal sealed class SimulatedService(
    Cluster cluster, ClusterProcess process, int index, SeededRandom random, JobContext context) : IHostedService
{
    private readonly ServiceRun _run = new(process, index, context.Partition!.Key, context.Leadership, cluster.Now);
    private IDisposable? _active;

    private TimeProvider Clock => process.Host.Clock;

    public static ServiceDefinition Define(Cluster cluster, ClusterProcess process, int index, SeededRandom random) =>
        new(
            $"service-{index}",
            JobRetry.Default,
            context => (new SimulatedService(cluster, process, index, random, context), false));

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (cluster.Fails(process.Index, _run.Key))
        {
            cluster.Failures.Add((process.Index, _run.Key));
            throw new IOException("The broker rejected the password.");
        }

        cluster.Ownership.OnStarted(_run);
        _active = cluster.Work?.OnStarted(process, $"service-{index}", context.Leadership, cancellationToken);
        // Only the record store runs the library's code for the order of writes. The others are models.
        if (cluster is { Work: not null, Setup.Store: StoreKind.Records })
            _ = Checkpoints.RunAsync(cluster, context.Partition!, Clock, cancellationToken);
        if (_run.Key == cluster.FatalKey)
        {
            cluster.Crashes++;
            cluster.Schedule(FaultKind.Crash, process.Index, duration: 0.2, after: 0.05);
        }

        return Clock.PauseAsync(TimeSpan.FromTicks(cluster.Ticks(cluster.Setup.StartTime)), cancellationToken);
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        var drain = TimeSpan.FromTicks(random.NextInt64(cluster.Ticks(cluster.Setup.DrainTime)));
        await Clock.PauseAsync(drain, context.Leadership.Lost);
        cluster.Ownership.OnEnded(_run);
        _active?.Dispose();
    }
}

/// <summary>One instance of a service, from its start until it has drained.</summary>
internal sealed record ServiceRun(
    ClusterProcess Process, int Service, string Key, Leadership Leadership, long StartedAt)
{
    public override string ToString() => $"{Process} in term {Leadership.Token} of partition {Service}/{Key}";
}
