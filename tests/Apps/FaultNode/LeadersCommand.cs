using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using AspireElection.Stores.Redis;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.FaultNodes;

/// <summary>
/// Leads many elections over one Redis connection and measures the cost: <c>leaders ELECTIONS LEASE_MS</c>. After
/// several lease durations it prints a <see cref="LeadersReport"/>.
/// </summary>
internal static class LeadersCommand
{
    public const string CommandName = "leaders";

    /// <summary>The number of CPU and memory samples, about one lease duration apart.</summary>
    private const int SampleCount = 4;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    public static async Task<int> RunAsync(string[] arguments)
    {
        var (count, leaseDuration) = (ParseInt(arguments[0]), TimeSpan.FromMilliseconds(ParseInt(arguments[1])));
        var connection = await ConnectionMultiplexer.ConnectAsync(
            Environment.GetEnvironmentVariable(CrowdCommand.ConnectionVariable)!, o => o.AllowAdmin = true);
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
        using var pollTimer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        async Task LeadAsync(int total)
        {
            using var timeout = new CancellationTokenSource(StartTimeout);
            var added = Enumerable.Range(candidates.Count, total - candidates.Count).Select(CreateCandidate).ToList();
            candidates.AddRange(added);
            foreach (var candidate in added)
                await candidate.StartAsync();
            while (added.Exists(c => !c.IsLeader))
                await pollTimer.WaitForNextTickAsync(timeout.Token);
        }

        // Elections that start together renew together. Each memory sample falls on a different part of the renew
        // period, so that not all of them include such a burst of requests.
        var memoryInterval = leaseDuration + options.RenewPeriod.Value / SampleCount;
        // The memory used with half of the elections is the baseline. It includes the fixed costs: code, threads, and
        // the Redis client's connection and buffers.
        await LeadAsync(count / 2);
        var before = (await SampleAsync(memoryInterval, MeasureRetainedBytesAsync)).Min();
        await LeadAsync(count);
        // A forced collection suspends the renewals, so memory is sampled last.
        var usage = await SampleAsync(leaseDuration, () => ReadUsageAsync(connection));
        var led = candidates.Count(c => c.IsLeader);
        var after = (await SampleAsync(memoryInterval, MeasureRetainedBytesAsync)).Min();

        var (first, last) = (usage[0], usage[^1]);
        var renewals = last.Renewals - first.Renewals;
        var scheduled = count * (Stopwatch.GetElapsedTime(first.At, last.At) / options.RenewPeriod.Value);
        var report = new LeadersReport(
            led,
            BytesPerElection: (after - before) / (count - count / 2),
            RenewedPercent: 100 * renewals / scheduled,
            MicrosecondsPerRenewal: (last.CpuTime - first.CpuTime).TotalMicroseconds / renewals,
            ServerMicrosecondsPerRenewal: (last.ServerCpuTime - first.ServerCpuTime).TotalMicroseconds / renewals);
        Console.WriteLine(JsonSerializer.Serialize(report));
        return 0;
    }

    private static async Task<List<T>> SampleAsync<T>(TimeSpan interval, Func<Task<T>> sampleAsync)
    {
        using var timer = new PeriodicTimer(interval);
        var samples = new List<T>();
        while (samples.Count < SampleCount && await timer.WaitForNextTickAsync())
            samples.Add(await sampleAsync());
        return samples;
    }

    private static async Task<Usage> ReadUsageAsync(ConnectionMultiplexer connection)
    {
        var info = (string)(await connection.GetDatabase().ExecuteAsync("INFO", "all"))!;
        double Read(string field) =>
            double.Parse(Regex.Match(info, field + @"([\d.]+)").Groups[1].Value, CultureInfo.InvariantCulture);
        var serverCpuTime = TimeSpan.FromSeconds(Read("used_cpu_sys:") + Read("used_cpu_user:"));
        // Each renewal runs PEXPIRE once, and no other request of an idle leader does.
        var renewals = Read("cmdstat_pexpire:calls=");
        return new Usage(Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime, serverCpuTime, renewals);
    }

    /// <summary>
    /// Returns the minimum of several heap measurements, to exclude the temporary allocations of renewals in flight.
    /// </summary>
    private static Task<long> MeasureRetainedBytesAsync() =>
        Task.FromResult(Enumerable.Range(0, 3).Min(_ => GC.GetTotalMemory(forceFullCollection: true)));

    private static int ParseInt(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private sealed record Usage(long At, TimeSpan CpuTime, TimeSpan ServerCpuTime, double Renewals);
}
