using System.Diagnostics;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Partitions;

/// <summary>Freezes all nodes until their leases have expired, and resumes them without spare CPU time.</summary>
internal static class Recovery
{
    private const int BusyProcesses = 60;

    public static Subject Subject { get; } = new(Names.Redis, NodeKind.OwnRemote, Subject.Many) { IsSlow = true };

    public static Task MeasureAsync(Run run) =>
        Cluster.MeasureAsync(run, Subject, PartitionNames.RecoveryOverlaps, async cluster =>
        {
            await cluster.StartAsync(Cluster.Size);
            List<Process> busy = [];
            try
            {
                foreach (var node in cluster.Nodes)
                    node.Freeze();
                await Task.Delay(Elector.LeaseDuration * 1.2, run.Stop);
                while (busy.Count < BusyProcesses)
                    busy.Add(Process.Start("sh", ["-c", "while :; do :; done"]));
                var since = Stopwatch.GetTimestamp();
                foreach (var node in cluster.Nodes)
                    node.Resume();
                await cluster.SettleAsync(mustBeEven: false, PartitionNames.RecoveryTime);
                cluster.Add(PartitionNames.RecoveryTime, "ms", Scenario.TimeToSettle(cluster, since));
                cluster.Add(PartitionNames.RecoveryStops, "", cluster.Timeline.CountMoves(since) - Subject.Count);
            }
            finally
            {
                foreach (var process in busy)
                {
                    process.Kill();
                    process.Dispose();
                }
            }
        });
}
