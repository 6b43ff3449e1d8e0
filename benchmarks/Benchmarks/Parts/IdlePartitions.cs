using AspireElection.Benchmarks.Partitions;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures nodes whose partitions do not move. The clusters run concurrently, as nothing is timed.</summary>
internal sealed class IdlePartitions : IPart
{
    private const int SampleCount = 3;

    public string Name => "partitions-idle";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(400);

    public async Task MeasureAsync(Run run)
    {
        await MeasureAsync(
            run,
            [
                .. Subject.OnBothStores(NodeKind.Own, Subject.Few),
                .. Subject.Wolverines(),
                .. Subject.OnBothStores(NodeKind.Locks, Subject.Few),
            ]);
        // While the other clusters start, these would get too little CPU time to keep thousands of leases.
        await MeasureAsync(run, Subject.OnBothStores(NodeKind.Own, Subject.Many));
    }

    public static async Task MeasureAsync(Run run, Subject[] subjects)
    {
        var allStarted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var measurements = new List<Task>();
        foreach (var subject in subjects)
        {
            // Starting all processes concurrently would saturate the machine, and leases would expire.
            var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            measurements.Add(Cluster.MeasureAsync(run, subject, PartitionNames.IdleOverlaps, async cluster =>
            {
                await cluster.StartNodesAsync(1);
                await cluster.StartNodesAsync(Cluster.Size - 1);
                // A peer may take a minute to settle, which it spends waiting rather than computing.
                if (!subject.IsOwn)
                    started.SetResult();
                await cluster.StartAsync(Cluster.Size);
                started.TrySetResult();
                await allStarted.Task;
                await MeasureAsync(run, cluster);
            }));
            await Task.WhenAny(started.Task, measurements[^1]);
        }

        allStarted.SetResult();
        await Task.WhenAll(measurements);
    }

    private static async Task MeasureAsync(Run run, Cluster cluster)
    {
        // Tiered compilation recompiles a method twice, each time after 30 calls, and some run only once a second.
        await Task.Delay(Elector.LeaseDuration * 9, run.Stop);
        await cluster.MeasureIdleCpuAsync(SampleCount);
        cluster.Add(PartitionNames.Memory, "MB", await Task.WhenAll(cluster.Nodes.Select(n => n.MeasureMemoryAsync())));
    }
}
