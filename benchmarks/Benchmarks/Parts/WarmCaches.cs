using System.Diagnostics;
using System.Runtime.CompilerServices;
using AspireElection.Benchmarks.Caches;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Compares a warm cache with FusionCache, each with three replicas on Redis.</summary>
internal sealed class WarmCaches : IPart
{
    private const int CountRounds = 3;
    private const int TimedRounds = 15;
    private const int ReadsPerRound = 200_000;

    private static readonly TimeSpan s_readWarmUp = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_refreshPause = TimeSpan.FromMilliseconds(200);

    /// <summary>Outlasts the measurements, so that no scheduled load is counted.</summary>
    public static TimeSpan Period { get; } = TimeSpan.FromMinutes(10);

    public static TimeSpan OutagePeriod { get; } = TimeSpan.FromSeconds(5);

    public string Name => "cache";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(100);

    public async Task MeasureAsync(Run run)
    {
        foreach (var subject in CacheSubject.All)
            await run.TryAsync($"{subject.Library}: loads", () => CountLoadsAsync(run, subject));
        foreach (var subject in CacheSubject.All)
            await run.TryAsync($"{subject.Library}: refreshes and reads", () => MeasureTimesAsync(run, subject));
        await Task.WhenAll(CacheSubject.All.Select(
            subject => run.TryAsync($"{subject.Library}: outage", () => MeasureOutageAsync(run, subject))));
    }

    private static async Task CountLoadsAsync(Run run, CacheSubject subject)
    {
        var coldLoads = new List<double>();
        var burstLoads = new List<double>();
        for (var round = 0; round < Math.Min(run.Rounds, CountRounds); round++)
        {
            Progress.Show($"loads of {subject.Library}");
            await using var cluster = await CreateClusterAsync(run, subject, Period);
            coldLoads.Add(await cluster.StartAsync());
            burstLoads.Add(await cluster.CountBurstLoadsAsync());
        }

        run.Add(subject.FigureOf(CacheMeasurement.ColdLoads, coldLoads));
        run.Add(subject.FigureOf(CacheMeasurement.BurstLoads, burstLoads));
    }

    private static async Task MeasureTimesAsync(Run run, CacheSubject subject)
    {
        await using var cluster = await CreateClusterAsync(run, subject, Period);
        await cluster.StartAsync();
        var delays = new List<double>();
        for (var round = 0; round < Math.Min(run.Rounds, TimedRounds); round++)
        {
            Progress.Show($"refreshes of {subject.Library}");
            await Task.Delay(s_refreshPause, run.Stop);
            var delay = await cluster.MeasureRefreshDelayAsync();
            delays.Add(delay.TotalMilliseconds);
        }

        run.Add(subject.FigureOf(CacheMeasurement.RefreshDelay, delays));
        MeasureReads(run, subject, cluster.Follower);
    }

    private static void MeasureReads(Run run, CacheSubject subject, ICacheReplica replica)
    {
        // Tiered compilation optimizes the hot code during the warm-up.
        var time = Stopwatch.StartNew();
        while (time.Elapsed < s_readWarmUp)
            ReadRepeatedly(replica);

        var times = new List<double>();
        var allocations = new List<double>();
        for (var round = 0; round < Math.Min(run.Rounds, TimedRounds); round++)
        {
            var bytesBefore = GC.GetAllocatedBytesForCurrentThread();
            time.Restart();
            ReadRepeatedly(replica);
            time.Stop();
            var bytes = GC.GetAllocatedBytesForCurrentThread() - bytesBefore;
            times.Add(time.Elapsed.TotalNanoseconds / ReadsPerRound);
            allocations.Add((double)bytes / ReadsPerRound);
        }

        run.Add(subject.FigureOf(CacheMeasurement.ReadTime, times));
        run.Add(subject.FigureOf(CacheMeasurement.ReadAllocation, allocations));
    }

    // The loop does not await, because allocations are counted per thread. It skips tiered compilation, which
    // would specialize it for the library that runs first.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void ReadRepeatedly(ICacheReplica replica)
    {
        for (var i = 0; i < ReadsPerRound; i++)
        {
            var read = replica.GetAsync();
            if (!read.IsCompletedSuccessfully)
                throw new InvalidOperationException("A warm read did not complete synchronously.");

            GC.KeepAlive(read.Result);
        }
    }

    private static async Task MeasureOutageAsync(Run run, CacheSubject subject)
    {
        await using var cluster = await CreateClusterAsync(run, subject, OutagePeriod);
        await cluster.StartAsync();
        var badReads = await cluster.CountBadReadsInOutageAsync();
        run.Add(subject.FigureOf(CacheMeasurement.BadReads, [badReads]));
    }

    private static async Task<CacheCluster> CreateClusterAsync(Run run, CacheSubject subject, TimeSpan period)
    {
        var redis = await run.Servers.RedisAsync();
        return new CacheCluster(subject, new CacheSetup(redis.ConnectionString, period), run.Stop);
    }
}
