using System.Globalization;
using AspireElection.Stores.Redis;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.FaultNodes;

/// <summary>
/// Leads many elections over one Redis connection and measures the cost: <c>leaders ELECTIONS LEASE_MS</c>. After
/// several lease durations it prints the retained bytes per election, the CPU microseconds per scheduled renewal in the
/// cheapest sample, and the number of elections that it leads.
/// </summary>
internal static class LeadersCommand
{
    public const string CommandName = "leaders";

    /// <summary>
    /// The number of CPU and memory samples, each one lease duration long. Other load on the machine can inflate a
    /// single sample.
    /// </summary>
    private const int SampleCount = 3;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    public static async Task<int> RunAsync(string[] arguments)
    {
        var (count, leaseDuration) = (ParseInt(arguments[0]), TimeSpan.FromMilliseconds(ParseInt(arguments[1])));
        var connection = await ConnectionMultiplexer.ConnectAsync(
            Environment.GetEnvironmentVariable(CrowdCommand.ConnectionVariable)!);
        await using var store = new RedisStore(connection, BootClock.Instance);
        // The Redis client resumes this method on the thread that reads its responses, which the code below would
        // block.
        await Task.Yield();
        var options = new ElectionOptions
        {
            NodeId = "leader",
            LeaseDuration = leaseDuration,
            RenewPeriod = leaseDuration / 3,
            ElectionAttributes = false,
        };
        Candidate CreateCandidate(int number) => new($"leaders-{number}", store, options);
        var candidates = new List<Candidate>();
        using var timeout = new CancellationTokenSource(StartTimeout);
        using var pollTimer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        async Task LeadAsync(int total)
        {
            var added = Enumerable.Range(candidates.Count, total - candidates.Count).Select(CreateCandidate).ToList();
            candidates.AddRange(added);
            foreach (var candidate in added)
                await candidate.StartAsync();
            while (added.Exists(c => !c.IsLeader))
                await pollTimer.WaitForNextTickAsync(timeout.Token);
        }

        using var sampleTimer = new PeriodicTimer(leaseDuration);
        async Task<(long RetainedBytes, TimeSpan CpuTime)> MeasureAsync()
        {
            var (retainedBytes, minCpuTime) = (long.MaxValue, TimeSpan.MaxValue);
            await sampleTimer.WaitForNextTickAsync();
            for (var i = 0; i < SampleCount; i++)
            {
                var cpuTime = Environment.CpuUsage.TotalTime;
                await sampleTimer.WaitForNextTickAsync();
                cpuTime = Environment.CpuUsage.TotalTime - cpuTime;
                minCpuTime = cpuTime < minCpuTime ? cpuTime : minCpuTime;
                // An overloaded machine has many renewals in flight, which inflates a memory sample.
                retainedBytes = Math.Min(retainedBytes, MeasureRetainedBytes());
            }

            return (retainedBytes, minCpuTime);
        }

        // The memory used with half of the elections is the baseline. It includes the fixed costs: code, threads, and
        // the Redis client's connection and buffers.
        await LeadAsync(count / 2);
        var (before, _) = await MeasureAsync();
        await LeadAsync(count);
        var (after, minCpuTime) = await MeasureAsync();
        var renewals = count * (leaseDuration / options.RenewPeriod.Value);
        var bytesPerElection = (after - before) / (count - count / 2);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{bytesPerElection} {minCpuTime.TotalMicroseconds / renewals:0} {candidates.Count(c => c.IsLeader)}"));
        return 0;
    }

    /// <summary>
    /// Returns the minimum of several heap measurements, to exclude the temporary allocations of renewals in flight.
    /// </summary>
    private static long MeasureRetainedBytes() =>
        Enumerable.Range(0, 3).Min(_ => GC.GetTotalMemory(forceFullCollection: true));

    private static int ParseInt(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
