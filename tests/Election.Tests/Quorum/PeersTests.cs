using AspireElection.Stores.Quorum;
using AspireElection.Timing;

namespace AspireElection.Tests.Quorum;

/// <summary>
/// Tests restarts, voter promotion, loss of the majority and read-only clients with in-process peers.
/// </summary>
[Suite(TestSuite.Slow)]
public sealed class PeersTests
{
    private const string Election = "e";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>
    /// A lease duration short enough to wait for its expiry, and long enough for a few requests on a busy machine.
    /// </summary>
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(3);

    [Fact]
    public async Task Restarted_peers_keep_the_ledger_and_elect_no_leader_until_the_previous_lease_expires()
    {
        await using var peers = await PeersInProcess.StartAsync(3);
        var before = await Acquire(peers.Stores[0], "p1");
        await peers.Stores[0].WriteAsync(before.Term, "key", "value", default);
        var stopped = BootClock.Instance.GetTimestamp();
        await peers.RestartAsync();
        var after = await Acquire(peers.Stores[1], "p2");
        Assert.True(after.Term.Token > before.Term.Token);
        Assert.True(
            after.AnchoredAt >= stopped + LeaseDuration.ToTicksOf(BootClock.Instance),
            "a leader was elected during the lease that a restarted peer had promised");
        Assert.Equal("value", (await peers.Stores[2].ReadAsync(Election, "key", default))["key"]);
        await Assert.ThrowsAsync<StaleTermException>(() =>
            peers.Stores[0].WriteAsync(before.Term, "key", "stale", default).AsTask());
    }

    [Fact]
    public async Task Fencing_tokens_increase_even_if_every_peers_data_folder_is_lost()
    {
        await using var peers = await PeersInProcess.StartAsync(3);
        var before = await Acquire(peers.Stores[0], "p1", TimeSpan.FromSeconds(1));
        await peers.RestartAsync(wiped: true);
        Assert.True((await Acquire(peers.Stores[1], "p2", TimeSpan.FromSeconds(1))).Term.Token > before.Term.Token);
    }

    [Fact]
    public async Task After_many_writes_the_log_is_compacted_and_the_state_is_restored_on_restart()
    {
        await using var peers = await PeersInProcess.StartAsync(1);
        var grant = await Acquire(peers.Stores[0], "p1", TimeSpan.FromSeconds(60));
        for (var write = 0; write < 1200; write++)
            await peers.Stores[0].WriteAsync(grant.Term, $"key-{write % 10}", $"{write}", default);
        var log = Directory.GetFiles(peers.Folder, "log", SearchOption.AllDirectories).Single();
        Assert.InRange(new FileInfo(log).Length, 1, 200_000);
        await peers.Stores[0].ReleaseAsync(grant.Term, default);
        await peers.RestartAsync();
        await Acquire(peers.Stores[0], "p1", TimeSpan.FromSeconds(60));
        Assert.Equal("1199", (await peers.Stores[0].ReadAsync(Election, "key-9", default))["key-9"]);
    }

    [Fact]
    public async Task Store_calls_fail_without_a_majority_of_peers_and_succeed_when_it_is_restored()
    {
        await using var peers = await PeersInProcess.StartAsync(3);
        var grant = await Acquire(peers.Stores[0], "p1");
        peers.Stores[0].IsIsolated = static () => true;
        using (var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(100)))
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                peers.Stores[0].RenewAsync(grant.Term, LeaseDuration, timeout.Token).AsTask());
        var self = new Member(Election, grant.Term.Candidate, Role.Leader, 0, null, 1);
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            peers.Stores[0].HeartbeatAsync(self, default).AsTask());
        Assert.StartsWith(
            "quorum: no majority: 1 of 3 peers reachable (p2, p3", error.Message, StringComparison.Ordinal);
        var next = await Acquire(peers.Stores[1], "p2", TimeSpan.FromSeconds(60));
        peers.Stores[0].IsIsolated = static () => false;
        await peers.Stores[0].HeartbeatAsync(self, default).AsTask().WaitAsync(Timeout);
        Assert.Equal(
            RenewAnswer.Lost,
            await peers.Stores[0].RenewAsync(grant.Term, LeaseDuration, default).AsTask().WaitAsync(Timeout));
        Assert.Equal(
            RenewAnswer.Renewed,
            await peers.Stores[1].RenewAsync(next.Term, TimeSpan.FromSeconds(60), default).AsTask().WaitAsync(Timeout));
    }

    [Fact]
    public async Task A_peer_is_not_granted_the_lease_until_the_leader_makes_it_eligible()
    {
        await using var peers = await PeersInProcess.StartAsync(3, "p1");
        var waiting = peers.Stores[1].AcquireAsync(CreateCandidacy("p2", LeaseDuration), default).AsTask();
        var grant = await Acquire(peers.Stores[0], "p1", TimeSpan.FromSeconds(60));
        await peers.Stores[2].MakeEligibleAsync(Election, "p2", default).WaitAsync(Timeout);
        await Assert.ThrowsAsync<ArgumentException>(() =>
            peers.Stores[2].MakeEligibleAsync(Election, "nobody", default));
        Assert.False(waiting.IsCompleted);
        await peers.Stores[0].ReleaseAsync(grant.Term, default);
        Assert.Equal("p2", (await waiting.WaitAsync(Timeout)).Term.Candidate.NodeId);
    }

    [Fact]
    public async Task A_client_with_the_cluster_key_reads_the_leader_the_members_and_the_ledger()
    {
        await using var peers = await PeersInProcess.StartAsync(3);
        await using var client = await peers.ConnectClientAsync();
        var grant = await Acquire(peers.Stores[0], "p1", TimeSpan.FromSeconds(60));
        await peers.Stores[0].WriteAsync(grant.Term, "key", "value", default);
        await peers.Stores[0]
            .HeartbeatAsync(new Member(Election, grant.Term.Candidate, Role.Leader, 0, null, 1), default);
        await using var sightings = client.ObserveAsync(Election, default).GetAsyncEnumerator();
        Assert.True(await sightings.MoveNextAsync().AsTask().WaitAsync(Timeout));
        Assert.Equal(grant.Term.Token, sightings.Current.Leader?.Term);
        Assert.Equal("value", (await client.ReadAsync(Election, "k", default))["key"]);
        Assert.Equal("p1", Assert.Single(await client.ListAsync(Election, default)).Id.NodeId);
        Assert.Empty(await client.ListAsync("nobody-takes-part", default));
        Assert.Empty(await client.ReadLogAsync("nobody-takes-part", "log", default));
        await peers.Stores[0].ReleaseAsync(grant.Term, default);
        Assert.True(await sightings.MoveNextAsync().AsTask().WaitAsync(Timeout));
        Assert.True(sightings.Current.Released);
        Assert.Equal("value", (await client.ReadAsync(Election, "k", default))["key"]);
    }

    [Fact]
    public async Task A_client_counts_peers_that_were_promoted_to_voters_later_toward_the_majority()
    {
        await using var peers = await PeersInProcess.StartAsync(3, "p1");
        await using var client = await peers.ConnectClientAsync("p1");
        var first = await Acquire(peers.Stores[0], "p1", TimeSpan.FromSeconds(60));
        await peers.Stores[0].MakeEligibleAsync(Election, "p2", default).WaitAsync(Timeout);
        // The next membership change waits until a lease renewal is confirmed under the new voter configuration.
        await peers.Stores[0].RenewAsync(first.Term, TimeSpan.FromSeconds(60), default).AsTask().WaitAsync(Timeout);
        await peers.Stores[0].MakeEligibleAsync(Election, "p3", default).WaitAsync(Timeout);
        await peers.Stores[0].ReleaseAsync(first.Term, default);
        var next = await Acquire(peers.Stores[1], "p2", TimeSpan.FromSeconds(60));
        peers.Stores[0].IsIsolated = static () => true;
        await using var sightings = client.ObserveAsync(Election, default).GetAsyncEnumerator();
        Assert.True(await sightings.MoveNextAsync().AsTask().WaitAsync(Timeout));
        Assert.Equal(next.Term.Token, sightings.Current.Leader?.Term);

        // The only initial voter is no longer a majority on its own.
        peers.Stores[0].IsIsolated = static () => false;
        peers.Stores[1].IsIsolated = peers.Stores[2].IsIsolated = static () => true;
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() => client.ListAsync(Election, default));
        Assert.StartsWith("quorum: no majority: 1 of 3 peers reachable", error.Message, StringComparison.Ordinal);
    }

    private static Candidacy CreateCandidacy(string node, TimeSpan leaseDuration) =>
        new(Election, new CandidateId(node, Guid.NewGuid().ToString("N")), leaseDuration);

    private static Task<Grant> Acquire(QuorumStore store, string node, TimeSpan? leaseDuration = null) =>
        store.AcquireAsync(CreateCandidacy(node, leaseDuration ?? LeaseDuration), default).AsTask().WaitAsync(Timeout);
}
