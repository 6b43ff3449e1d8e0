using AspireElection.Benchmarks.Partitions;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures nodes whose partitions do not move. The clusters run concurrently, as nothing is timed.</summary>
internal sealed class IdlePartitions : IPart
{
    public string Name => "partitions-idle";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(220);

    public async Task MeasureAsync(Run run)
    {
        Subject[] subjects =
        [
            .. Subject.OnBothStores(NodeKind.Own, Subject.ComparedCount),
            .. Subject.Wolverines(),
            .. Subject.OnBothStores(NodeKind.Locks, Subject.ComparedCount),
        ];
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
                await cluster.MeasureIdleCostAsync();
            }));
            await Task.WhenAny(started.Task, measurements[^1]);
        }

        allStarted.SetResult();
        await Task.WhenAll(measurements);
    }
}
