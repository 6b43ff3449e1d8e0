using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Redis;

/// <summary>
/// Failover on disconnect: when a leader whose dedicated connection closed is replaced before its lease expires, and
/// which waiter polls for that.
/// </summary>
public sealed class DisconnectedTests(RedisServer server, ITestOutputHelper output) : RedisTests(server)
{
    private static readonly TimeSpan s_leaseDuration = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Process exit detection is off, as if the leader ran on another machine. The lease outlasts the test's timeout,
    /// so only the leader's closed connection explains the failover.
    /// </summary>
    [Fact, AlsoTimed]
    public async Task A_killed_leader_is_replaced_long_before_its_lease_expires()
    {
        await using var workers = new WorkerProcesses();
        var dead = await StartLeaderAndFollowerAsync(workers, s_leaseDuration);

        var watch = Stopwatch.StartNew();
        Signal.Send(workers[dead.Worker].Id, Signal.Kill);
        await UntilReplacedAsync(dead.Token, workers, WaitTimeout);

        output.WriteLine($"{watch.Elapsed.TotalMilliseconds:0} ms");
        TimingBounds.AssertAtMost(TimeSpan.FromSeconds(1), watch.Elapsed, "The failover after a kill");
    }

    [Fact, AlsoTimed]
    public async Task A_frozen_leader_is_replaced_only_after_its_lease_expires()
    {
        var leaseDuration = TimeSpan.FromSeconds(10);
        await using var workers = new WorkerProcesses();
        var frozen = await StartLeaderAndFollowerAsync(workers, leaseDuration);

        Signal.Send(workers[frozen.Worker].Id, Signal.Stop);
        var watch = Stopwatch.StartNew();
        var remaining = (await Admin.KeyTimeToLiveAsync(Key("seat")))!.Value;
        await UntilReplacedAsync(frozen.Token, workers, leaseDuration + WaitTimeout);

        Assert.True(
            watch.Elapsed >= remaining - TimeSpan.FromMilliseconds(2),
            $"The frozen leader was replaced after {watch.Elapsed}, but its lease had {remaining} left.");
        // A leader that is on time has renewed within the last third of its lease duration.
        if (TimingBounds.Enforced)
            Assert.InRange(watch.Elapsed, TimeSpan.FromSeconds(6), TimeSpan.FromSeconds(12));
    }

    [Fact, AlsoTimed]
    public async Task A_leader_whose_connection_is_closed_steps_down_immediately_and_is_replaced()
    {
        await using var one = new Candidate(Election, await StoreAsync(), Options("node-1"));
        var held = await one.UntilLeadingAsync().WaitAsync(WaitTimeout);
        await using var two = new Candidate(Election, await StoreAsync(), Options("node-2"));
        await two.StartAsync();
        await UntilSeenConnectedAsync(held.Term.Token);

        await DisconnectLeaderAsync();

        var next = await two.UntilLeadingAsync().WaitAsync(WaitTimeout);
        await Until(() => held.EndedBecause == LossReason.Lost, "the disconnected leader steps down");
        Assert.True(next.Token > held.Token);
        // With failover on disconnect, the old term ends before the new one begins only if the leader notices its
        // closed connection within about 50 ms.
        if (TimingBounds.Enforced)
            Assert.True(held.EndedAt < next.Since, "The next term began before the disconnected leader stepped down.");
    }

    [Fact]
    public async Task A_second_disconnect_within_one_lease_duration_does_not_trigger_a_failover()
    {
        var store = await StoreAsync();
        for (var node = 1; node <= 2; node++)
        {
            // The leader behaves like a dead process and never releases the lease.
            var dead = await Acquire(store, CreateCandidacy($"node-{node}", failoverOnDisconnect: true));
            var waiting = Campaign(store, CreateCandidacy($"next-{node}", failoverOnDisconnect: true));
            await UntilSeenConnectedAsync(dead.Term.Token);
            await DisconnectLeaderAsync();
            if (node == 1)
                await store.ReleaseAsync((await waiting.WaitAsync(WaitTimeout)).Term, TestCancellation);
            else
                await AssertStillWaitingAsync(waiting);
        }
    }

    [Fact]
    public async Task A_leader_that_no_waiter_ever_saw_connected_is_not_replaced_before_its_lease_expires()
    {
        // The leader behaves like one that has FailoverOnDisconnect disabled.
        var leader = await ConnectAsync();
        await Acquire(Store(leader), CreateCandidacy("node-1", failoverOnDisconnect: false));
        var waiting = Campaign(await StoreAsync(), CreateCandidacy("node-2", failoverOnDisconnect: true));
        await UntilWaiting(1);
        await leader.CloseAsync();
        await AssertStillWaitingAsync(waiting);
    }

    [Fact]
    public async Task Only_the_first_waiter_polls_the_connection_of_the_leader()
    {
        await using var first = new CountingProxy(Server.Port);
        await using var second = new CountingProxy(Server.Port);
        var held = await Acquire(await StoreAsync(), CreateCandidacy("node-1", failoverOnDisconnect: true));
        _ = Campaign(
            await StoreAsync(ConnectionStringVia(first)), CreateCandidacy("node-2", failoverOnDisconnect: true));
        await UntilWaiting(1);
        _ = Campaign(
            await StoreAsync(ConnectionStringVia(second)), CreateCandidacy("node-3", failoverOnDisconnect: true));
        await UntilWaiting(2);
        await UntilSeenConnectedAsync(held.Term.Token);
        var (before, secondBefore) = (first.Sent("EVALSHA"), second.Sent("EVALSHA"));
        await Until(() => first.Sent("EVALSHA") >= before + 10, "the first waiter polls ten times");
        Assert.Equal(secondBefore, second.Sent("EVALSHA"));
    }

    [Fact]
    public async Task If_the_first_waiter_dies_the_second_polls_the_leaders_connection_after_the_next_renewal()
    {
        var store = await StoreAsync();
        var held = await Acquire(store, CreateCandidacy("node-1", failoverOnDisconnect: true));
        var dead = await ConnectAsync();
        _ = Campaign(Store(dead), CreateCandidacy("node-2", failoverOnDisconnect: true));
        await UntilWaiting(1);
        var waiting = Campaign(await StoreAsync(), CreateCandidacy("node-3", failoverOnDisconnect: true));
        await UntilWaiting(2);
        await dead.CloseAsync();
        await Until(
            async () =>
                await store.RenewAsync(held.Term, s_leaseDuration, TestCancellation) == RenewAnswer.Renewed &&
                await WaitingAsync() == 1,
            "the dead waiter is removed from the queue");
        await UntilSeenConnectedAsync(held.Term.Token);
        await DisconnectLeaderAsync();
        await waiting.WaitAsync(WaitTimeout);
    }

    private string ConnectionStringVia(CountingProxy proxy) =>
        Server.ConnectionString.Replace($":{Server.Port}", $":{proxy.Port}", StringComparison.Ordinal);

    private static ElectionOptions Options(string node) =>
        new() { NodeId = node, LeaseDuration = s_leaseDuration, FailoverOnDisconnect = true };

    private Candidacy CreateCandidacy(string node, bool failoverOnDisconnect) =>
        new(
            Election,
            new CandidateId(node, Guid.NewGuid().ToString("N")),
            s_leaseDuration)
        { FailoverOnDisconnect = failoverOnDisconnect };

    private Task UntilSeenConnectedAsync(long token) => Admin.Multiplexer.UntilSeenConnectedAsync(Election, token);

    private async Task AssertStillWaitingAsync(Task<Grant> waiting)
    {
        await Admin.UntilPolledAsync(times: 10);
        Assert.False(waiting.IsCompleted);
    }

    /// <summary>Kills the leader's dedicated connection, which is the only one without a client name.</summary>
    private async Task DisconnectLeaderAsync() => await Admin.ExecuteAsync(
        "CLIENT",
        "KILL",
        "ID",
        Regex.Match(
            await Admin.TextAsync("CLIENT", "LIST", "TYPE", "pubsub"), "id=([0-9]+) .* name= ").Groups[1].Value);

    /// <summary>
    /// Starts two workers with the same lease duration, because a follower waits out the longest lease that it has
    /// seen.
    /// </summary>
    private async Task<(long Token, int Worker)> StartLeaderAndFollowerAsync(
        WorkerProcesses workers, TimeSpan leaseDuration)
    {
        workers.AddRange(Enumerable.Range(1, 2).Select(number => new WorkerProcess(
            $"--store redis --lock-name {Election} --node-id n{number} --lease-duration " +
            $"{leaseDuration.TotalSeconds}s --replace-dead false --replace-disconnected true",
            $"ConnectionStrings__redis={Server.ConnectionString}")));
        (long Token, int Worker) leader = default;
        await Wait.UntilAsync(
            async () => (leader = await HolderAsync()).Token > 0 && await WaitingAsync() == 1,
            "one worker leads and the other waits", workers.GetOutput, WorkerProcess.StartTimeout);
        await UntilSeenConnectedAsync(leader.Token);
        return leader;
    }

    private Task UntilReplacedAsync(long token, WorkerProcesses workers, TimeSpan timeout) =>
        Wait.UntilAsync(
            async () => (await HolderAsync()).Token > token, "the follower leads", workers.GetOutput, timeout);

    private async Task<(long Token, int Worker)> HolderAsync() =>
        Regex.Match((string?)await Admin.StringGetAsync(Key("seat")) ?? "", "^([0-9]+):n([0-9])#")
            is { Success: true } holder
            ? (long.Parse(holder.Groups[1].Value, CultureInfo.InvariantCulture), holder.Groups[2].Value[0] - '1')
            : default;
}
