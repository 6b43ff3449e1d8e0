using System.Diagnostics;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Partitions;

/// <summary>Measures a join, a rolling update, a stop and a crash, each with four nodes.</summary>
internal sealed class Scenario(Cluster cluster)
{
    private Subject Subject => cluster.Subject;

    private Timeline Timeline => cluster.Timeline;

    public static Task MeasureAsync(Run run, Subject subject) =>
        Cluster.MeasureAsync(run, subject, PartitionNames.Overlaps, cluster => new Scenario(cluster).RunAsync());

    /// <summary>Returns the time in ms from a timestamp until the cluster's last change.</summary>
    public static double TimeToSettle(Cluster cluster, long since) =>
        Stopwatch.GetElapsedTime(since, cluster.Timeline.ChangedAt).TotalMilliseconds;

    public async Task StopAsync()
    {
        var (victim, since) = (cluster.Victim, Stopwatch.GetTimestamp());
        var minimum = Timeline.CountRunningOn(victim.Id);
        await cluster.StopAsync(victim);
        if (!await cluster.SettleAsync(Subject.Balances, PartitionNames.StopGap, PartitionNames.StopMoves))
            return;
        cluster.Add(PartitionNames.StopGap, "ms", Timeline.FindLongestGap(since));
        AddMoves(PartitionNames.StopMoves, since, minimum);
    }

    private async Task RunAsync()
    {
        await cluster.StartAsync(Cluster.Size - 1);
        await JoinAsync();
        await UpdateAsync();
        await StopAsync();
        await cluster.StartAsync(Cluster.Size);
        await CrashAsync();
    }

    private async Task JoinAsync()
    {
        var since = Stopwatch.GetTimestamp();
        await cluster.StartNodesAsync(1);
        if (await cluster.SettleAsync(mustBeEven: true, PartitionNames.JoinTime, PartitionNames.JoinMoves))
        {
            cluster.Add(PartitionNames.JoinTime, "ms", TimeToSettle(cluster, since));
            cluster.Add(PartitionNames.JoinGap, "ms", Timeline.FindLongestGap(since));
            AddMoves(PartitionNames.JoinMoves, since, Subject.Count / Cluster.Size);
        }

        cluster.Add(PartitionNames.Busiest, string.Empty, cluster.Counts.Max());
    }

    /// <summary>Stops an old node as soon as its replacement's host has started, as a readiness probe would.</summary>
    private async Task UpdateAsync()
    {
        var since = Stopwatch.GetTimestamp();
        foreach (var old in cluster.Nodes.ToList())
        {
            await cluster.StartNodesAsync(1);
            await cluster.StopAsync(old);
        }

        if (!await cluster.SettleAsync(Subject.Balances, PartitionNames.UpdateMoves, PartitionNames.UpdateGap))
            return;
        cluster.Add(PartitionNames.UpdateMoves, string.Empty, (double)Timeline.CountMoves(since) / Subject.Count);
        cluster.Add(PartitionNames.UpdateGap, "ms", Timeline.FindLongestGap(since));
    }

    private async Task CrashAsync()
    {
        var victim = cluster.Victim;
        var minimum = Timeline.CountRunningOn(victim.Id);
        // The longest gap of many partitions is that of the lease that was renewed last. A kill just after the plain
        // election's renewal gives that election the same worst case.
        if (Subject.IsOwn)
            await victim.AwaitRenewalAsync();
        var since = Stopwatch.GetTimestamp();
        cluster.Kill(victim);
        if (!await cluster.SettleAsync(Subject.Balances, PartitionNames.CrashGap, PartitionNames.CrashMoves))
            return;
        cluster.Add(PartitionNames.CrashGap, "ms", Timeline.FindLongestGap(since));
        if (Subject.IsOwn)
            cluster.Add(PartitionNames.PlainGap, "ms", Timeline.FindPlainGap(since));
        AddMoves(PartitionNames.CrashMoves, since, minimum);
    }

    private void AddMoves(string measurement, long since, int minimum) =>
        cluster.Add(measurement, "×", (double)Timeline.CountMoves(since) / Math.Max(minimum, 1));
}
