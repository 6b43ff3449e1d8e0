using System.Globalization;
using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>Repeatedly kills the leader at a random point in its lease.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Timing)]
public sealed class RepeatedKillTests(ITestOutputHelper output)
{
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// The hard limit for a single recovery. In addition, 95% of the recoveries must meet the normal limit for a lease
    /// expiry.
    /// </summary>
    private static readonly TimeSpan MaxRecovery = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData("redis")]
    [InlineData("postgres")]
    [InlineData("file")]
    public Task Recovery_meets_its_time_limit_in_95_of_100_leader_kills(string store) => RunAsync(store, 100);

    /// <summary>
    /// The server stalls for half a lease duration just as the lease expires, as happens on a busy machine. Each
    /// acquire request times out, and is later granted to a candidate that is no longer waiting for the response.
    /// </summary>
    [Fact]
    public async Task Failover_is_delayed_only_by_the_stall_if_Redis_freezes_as_the_lease_expires()
    {
        var stall = LeaseDuration / 2;
        var bound = RecoveryBounds.LeaseExpiry(LeaseDuration) + stall;
        var recoveries = new List<double>();
        var fault = FaultTable.Find("leader killed") with { Bound = (_, _) => MaxRecovery };
        await using var cluster = await Cluster.StartAsync("redis", LeaseDuration);
        for (var kill = 0; kill < 20; kill++)
        {
            var injection = await FaultInjection.CreateAsync(cluster, fault, new Random(kill));
            // Freeze the leader first, because the followers would release the lease of an exited process immediately.
            var frozenAt = injection.Leader.Process.Freeze();
            await ((RedisTestbed)cluster.Testbed).WaitUntilLeaseNearlyExpiresAsync(LeaseDuration * 2);
            injection.Server.Freeze();
            injection.Leader.Process.Kill();
            await FaultInjection.WaitAsync(stall);
            injection.Server.Continue();
            await injection.ExpectNewTermAsync(frozenAt);
            recoveries.Add(injection.Recovery!.Value.TotalMilliseconds);
            await cluster.RestoreAsync();
        }

        await cluster.CheckJobsAsync();
        output.WriteLine(
            string.Join(" ", recoveries.Order().Select(r => r.ToString("0", CultureInfo.InvariantCulture))));
        Assert.True(
            recoveries.Count(r => r > bound.TotalMilliseconds) <= 1,
            $"{recoveries.Count(r => r > bound.TotalMilliseconds)} of 20 kills took longer than " +
            $"{bound.TotalMilliseconds:0} ms");
        Assert.True(cluster.Recording.Problems() is [], string.Join('\n', cluster.Recording.Problems()));
    }

    private async Task RunAsync(string store, int kills)
    {
        var seed = Environment.TickCount;
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var fault = FaultTable.Find("leader killed") with { Bound = (_, _) => MaxRecovery };
        var recoveries = new List<double>();
        await using var cluster = await Cluster.StartAsync(store, LeaseDuration);
        for (var kill = 0; kill < kills; kill++)
        {
            var injection = await KillAsync(cluster, fault, random);
            // If the machine stalled, repeat the kill once and count the second result.
            if (injection.Recovery > RecoveryBounds.LeaseExpiry(LeaseDuration) &&
                SchedulingDelay.Between(
                    injection.StartedAt,
                    injection.StartedAt + LeaseDuration + injection.Recovery.Value) > SchedulingDelay.MaxAllowance)
                injection = await KillAsync(cluster, fault, random);
            recoveries.Add(injection.Recovery!.Value.TotalMilliseconds);
        }

        await cluster.CheckJobsAsync();
        recoveries.Sort();
        output.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{store}: {kills} kills with a lease duration of {LeaseDuration.TotalMilliseconds:0} ms: recovered " +
            $"after {recoveries[0]:0} to {recoveries[^1]:0} ms, median {recoveries[kills / 2]:0} ms; " +
            $"{cluster.Recording.Samples} status samples"));
        var bound = RecoveryBounds.LeaseExpiry(LeaseDuration).TotalMilliseconds;
        Assert.True(
            recoveries.Count(r => r > bound) <= kills / 20,
            $"{recoveries.Count(r => r > bound)} of {kills} kills took longer than {bound:0} ms");
        Assert.True(cluster.Recording.Problems() is [], string.Join('\n', cluster.Recording.Problems()));
    }

    private async Task<FaultInjection> KillAsync(Cluster cluster, Fault fault, Random random)
    {
        var injection = await (await FaultInjection.CreateAsync(cluster, fault, random)).RunAndRestoreAsync();
        if (injection.Recovery > RecoveryBounds.LeaseExpiry(LeaseDuration))
            output.WriteLine($"{injection}\n{cluster.EventsSince(injection.StartedAt)}");
        return injection;
    }
}
