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
internal static class Leaders
{
    public const string Word = "leaders";

    /// <summary>
    /// The number of samples, each one lease duration long. Other load on the machine can inflate a single sample.
    /// </summary>
    private const int Leases = 3;

    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(60);

    public static async Task<int> RunAsync(string[] arguments)
    {
        var (count, lease) = (Whole(arguments[0]), TimeSpan.FromMilliseconds(Whole(arguments[1])));
        var connection = await ConnectionMultiplexer.ConnectAsync(Environment.GetEnvironmentVariable(Crowd.Connection)!);
        await using var store = new RedisStore(connection, BootClock.Instance);
        // The client resumes this method on the thread that reads its responses, and the code below blocks its thread.
        await Task.Yield();
        var options = new ElectionOptions { NodeId = "leader", LeaseDuration = lease, RenewPeriod = lease / 3, ElectionAttributes = false };
        Candidate Stand(int number) => new($"leaders-{number}", store, options);
        var candidates = new List<Candidate>();
        using var limit = new CancellationTokenSource(StartLimit);
        using var cadence = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        async Task LeadAsync(int many)
        {
            var more = Enumerable.Range(candidates.Count, many - candidates.Count).Select(Stand).ToList();
            candidates.AddRange(more);
            foreach (var candidate in more)
                await candidate.StartAsync();
            while (more.Exists(c => !c.IsLeader))
                await cadence.WaitForNextTickAsync(limit.Token);
        }

        using var aLease = new PeriodicTimer(lease);
        async Task<(long Alive, TimeSpan Used)> MeasureAsync()
        {
            var (alive, least) = (long.MaxValue, TimeSpan.MaxValue);
            await aLease.WaitForNextTickAsync();
            for (var i = 0; i < Leases; i++)
            {
                var used = Environment.CpuUsage.TotalTime;
                await aLease.WaitForNextTickAsync();
                used = Environment.CpuUsage.TotalTime - used;
                least = used < least ? used : least;
                // An overloaded machine has many renewals in flight, which inflates the sample.
                alive = Math.Min(alive, Alive());
            }

            return (alive, least);
        }

        // The first half is the baseline. It includes the fixed costs: code, threads, and the client's connection and
        // buffers.
        await LeadAsync(count / 2);
        var (before, _) = await MeasureAsync();
        await LeadAsync(count);
        var (after, least) = await MeasureAsync();
        var renewals = count * (lease / options.RenewPeriod.Value);
        var each = (after - before) / (count - count / 2);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture, $"{each} {least.TotalMicroseconds / renewals:0} {candidates.Count(c => c.IsLeader)}"));
        return 0;
    }

    /// <summary>
    /// Returns the minimum of several heap measurements, to exclude the temporary allocations of renewals in flight.
    /// </summary>
    private static long Alive() => Enumerable.Range(0, 3).Min(_ => GC.GetTotalMemory(forceFullCollection: true));

    private static int Whole(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
