using AspireElection.Faults.Harness;

namespace AspireElection.Faults;

/// <summary>A leader of this machine that is killed is replaced at once, though its lease has long to run; and only such a one.</summary>
public sealed class DeadLeaderTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_lease = TimeSpan.FromMinutes(2);

    /// <summary>The failover time on an idle machine. On a busy one the limit is still far below the lease duration.</summary>
    private static readonly TimeSpan s_atOnce = TimeSpan.FromSeconds(2);

    [Theory]
    [InlineData("redis")]
    [InlineData("quorum", Traits = ["Run", "all"])]
    public Task The_next_one_leads_at_once_and_a_second_death_waits_for_the_lease(string store) => KillTwoAsync(store);

    [Theory, FullTier]
    [InlineData("file")]
    [InlineData("etcd")]
    public Task Also_on_the_other_stores(string store) => KillTwoAsync(store);

    [Theory]
    [InlineData("redis", Traits = ["Run", "all"])]
    [InlineData("postgres")]
    public async Task A_leader_that_shuts_down_hands_over_long_before_its_lease_ends(string store)
    {
        await using var cluster = await Cluster.StartAsync(store, s_lease, nodes: 2);
        var old = await cluster.SettledAsync();
        old.Process.Terminate();
        await old.Process.EndAsync();
        Assert.NotSame(old, await cluster.SettledAsync(TimingBounds.Generous));
        Assert.Empty(cluster.Recording.Violations());
    }

    [Fact, FullTier]
    public async Task A_frozen_leader_is_none_that_has_ended()
    {
        await using var cluster = await Cluster.StartAsync("file", s_lease);
        var frozen = await cluster.SettledAsync();
        frozen.Process.Freeze();
        await Assert.ThrowsAsync<TimeoutException>(() => cluster.SettledAsync(s_atOnce));
        frozen.Process.Continue();
        Assert.Same(frozen, await cluster.SettledAsync());
    }

    private async Task KillTwoAsync(string store)
    {
        // Of five peers a majority outlives two deaths.
        await using var cluster = await Cluster.StartAsync(store, s_lease, store == "quorum" ? 5 : 3);
        var dead = await cluster.SettledAsync();
        var killed = dead.Process.Kill();
        await dead.Process.EndAsync();
        var next = await cluster.SettledAsync();
        var after = RunClock.Now - killed;
        output.WriteLine($"{store}: {after.TotalMilliseconds:0} ms");
        TimingBounds.AssertAtMost(s_atOnce, after, "The failover");
        Assert.NotSame(dead, next);

        // What killed one may kill the next: the lease gives time.
        next.Process.Kill();
        await next.Process.EndAsync();
        await Assert.ThrowsAsync<TimeoutException>(() => cluster.SettledAsync(s_atOnce));
    }
}
