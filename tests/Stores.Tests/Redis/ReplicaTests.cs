using AspireElection.Fencing;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>
/// Tests the guarantees when a Redis replica is promoted, with and without replicas confirming each lease write.
/// </summary>
public sealed class ReplicaTests(RedisServer server) : RedisTests(server)
{
    private static readonly TimeSpan LeaseDuration = TestLeases.ForDirectCalls;

    private readonly RedisServer _replica = new();
    private IDatabase _replicaAdmin = null!;
    private TcpProxy _proxy = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        await _replica.StartAsync();
        _replicaAdmin = (await ConnectAsync(_replica.AdminConnectionString)).GetDatabase();
        // Both servers share one address and password, so clients cannot distinguish them.
        await _replicaAdmin.ExecuteAsync("CONFIG", "SET", "requirepass", Server.Password);
        await Admin.ExecuteAsync("CONFIG", "SET", "repl-diskless-sync-delay", 0);
        await AttachReplicaAsync();
        _proxy = new TcpProxy(Server.Port);
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (_proxy is not null)
            await _proxy.DisposeAsync();
        await _replica.DisposeAsync();
    }

    /// <summary>
    /// Acquires with retries, because the replica may confirm late or the connection may close during a failover.
    /// </summary>
    private Task<Grant> AcquireConfirmed(RedisStore store, Candidacy candidacy) =>
        AcquireWhenAvailable(store, () => candidacy);

    [Fact]
    public async Task With_replica_confirmation_a_promoted_replica_grants_no_lease_before_a_confirmed_term_expires()
    {
        var one = await StoreAsync(confirmByReplicas: 1);
        var first = await AcquireConfirmed(one, CreateCandidacy("node-1", LeaseDuration));
        var renewedAt = BootClock.Instance.GetTimestamp();
        Assert.Equal(RenewAnswer.Renewed, await one.RenewAsync(first.Term, LeaseDuration, TestCancellation));

        await PromoteAsync();
        var second = await Acquire(await StoreAsync(confirmByReplicas: 0), CreateCandidacy("node-2", LeaseDuration));

        AssertWaited(second, renewedAt, LeaseDuration);
        Assert.True(second.Term.Token > first.Term.Token);
    }

    [Fact]
    public async Task With_replica_confirmation_a_term_that_no_replica_has_is_not_granted_and_is_released()
    {
        var one = await StoreAsync(confirmByReplicas: 1);
        await DisconnectReplicaAsync();

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            Acquire(one, CreateCandidacy("node-1", LongLease)));

        Assert.StartsWith($"redis 127.0.0.1:{_proxy.Port} ", error.Message, StringComparison.Ordinal);
        Assert.Contains("0 of 1 replicas", error.Message, StringComparison.Ordinal);
        await Until(async () => !await Admin.KeyExistsAsync(Key("seat")), "the unconfirmed term is released");
        await AttachReplicaAsync();
        await AcquireConfirmed(one, CreateCandidacy("node-1"));
    }

    [Fact]
    public async Task With_replica_confirmation_a_renewal_that_no_replica_has_throws_store_unavailable()
    {
        var one = await StoreAsync(confirmByReplicas: 1);
        var grant = await AcquireConfirmed(one, CreateCandidacy("node-1"));
        await DisconnectReplicaAsync();
        await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            one.RenewAsync(grant.Term, LeaseDuration, TestCancellation).AsTask());
        await AttachReplicaAsync();
        await Until(
            async () => await TryRenewAsync(one, grant.Term) == RenewAnswer.Renewed, "the replica confirms a renewal");
    }

    [Fact]
    public async Task Every_connected_replica_must_confirm_a_renewal_even_beyond_the_configured_number()
    {
        var (second, admin) = await StartDedicatedServerAsync();
        await AttachReplicaAsync(admin);
        var two = await StoreAsync(confirmByReplicas: 2);
        var grant = await AcquireConfirmed(two, CreateCandidacy("node-1"));

        second.Freeze();
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            two.RenewAsync(grant.Term, LongLease, TestCancellation).AsTask());
        Assert.Contains("1 of 2 replicas", error.Message, StringComparison.Ordinal);
        var one = await StoreAsync(confirmByReplicas: 1);
        await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            one.RenewAsync(grant.Term, LeaseDuration, TestCancellation).AsTask());
        second.Continue();
        await Until(
            async () => await TryRenewAsync(one, grant.Term) == RenewAnswer.Renewed, "both replicas confirm a renewal");
    }

    [Fact]
    public async Task A_renewal_that_the_promoted_server_never_saw_is_not_confirmed_by_its_replicas()
    {
        var one = await StoreAsync(confirmByReplicas: 1);
        await AcquireConfirmed(one, CreateCandidacy("node-1"));
        var primary = await Admin.TextAsync("INFO", "replication");
        var confirmation = new ReplicaConfirmation(
            new RedisCalls(await ConnectAsync(AddressOf(_proxy.Port)), BootClock.Instance), BootClock.Instance, 0);
        await PromoteAsync();
        // The old primary acknowledged the renewal, but the request for replica confirmation is sent to the promoted
        // server.
        var replicationId = ReplicationState.Parse(primary).ReplicationId;
        await Until(async () => await IsReachableAsync(confirmation), "the client found the promoted server");
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => confirmation.ConfirmAsync(replicationId, LeaseDuration, TestCancellation).AsTask());
        Assert.Contains("replaced", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_replica_confirmation_renewals_of_many_elections_share_one_WAIT_command()
    {
        // As in a host, there is one client and a store for each election.
        var connection = await ConnectAsync(AddressOf(_proxy.Port));
        var stores = Enumerable.Range(0, 100)
            .Select(_ => DisposeAfterTest(new RedisStore(connection, Clock, confirmByReplicas: 1)))
            .ToArray();
        var grants = await Task.WhenAll(stores.Select((store, i) => store.AcquireAsync(
            new Candidacy($"{Election}-{i}", new CandidateId("node", "x"), TimeSpan.FromMinutes(1)), TestCancellation)
                .AsTask()));
        await ResetCommandStatsAsync();
        var results = await Task.WhenAll(
            stores.Select((store, i) =>
                store.RenewAsync(grants[i].Term, TimeSpan.FromMinutes(1), TestCancellation).AsTask()));
        Assert.All(results, a => Assert.Equal(RenewAnswer.Renewed, a));
        Assert.InRange(await Admin.CountCallsAsync("wait"), 1, 50);
    }

    [Fact]
    public async Task Without_replica_confirmation_a_term_the_promoted_replica_never_saw_is_lost_and_fenced_off()
    {
        var renewRequested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var one = await WarmStoreAsync(AddressOf(_proxy.Port));
        await DisconnectReplicaAsync();
        var first =
            await AcquireConfirmed(one, CreateCandidacy("node-1", renewNow: () => renewRequested.TrySetResult()));

        await PromoteAsync();
        var second = await Acquire(await StoreAsync(confirmByReplicas: 0), CreateCandidacy("node-2"));

        await renewRequested.Task.WaitAsync(WaitTimeout);
        await Until(
            async () => await TryRenewAsync(one, first.Term) == RenewAnswer.Lost,
            "the promoted server reports the term as lost");
        Assert.True(second.Term.Token > first.Term.Token);
        await Assert.ThrowsAsync<StaleTermException>(
            () => RedisFence.SetAsync(_replicaAdmin, first.Term, Key("cache"), "stale"));
    }

    [Fact]
    public async Task A_leader_that_the_promoted_replica_has_never_seen_connected_keeps_its_lease()
    {
        var one = await WarmStoreAsync();
        var first = await AcquireConfirmed(one, CreateDisconnectAwareCandidacy("node-1"));
        var waiting =
            AcquireConfirmed(await StoreAsync(confirmByReplicas: 0), CreateDisconnectAwareCandidacy("node-2"));
        await UntilWaiting(1);
        await Admin.Multiplexer.UntilSeenConnectedAsync(Election, first.Term.Token);
        await Until(async () => await _replicaAdmin.KeyExistsAsync(Key("seat")), "the replica has the term");

        await PromoteAsync();
        var second = await waiting.WaitAsync(WaitTimeout);

        AssertWaited(second, first.AnchoredAt, LeaseDuration);
    }

    private Candidacy CreateDisconnectAwareCandidacy(string node) =>
        new(Election, new CandidateId(node, "1"), LeaseDuration) { FailoverOnDisconnect = true };

    [Fact]
    public async Task Renewals_fail_while_the_server_is_a_read_only_replica_and_succeed_once_it_is_promoted()
    {
        var (dedicated, admin) = await StartDedicatedServerAsync();
        var store = Store(await ConnectAsync(dedicated.ConnectionString));
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        // The primary does not exist, so the server keeps its data and rejects writes.
        using var absent = new RefusingPort();
        await admin.ExecuteAsync("REPLICAOF", "127.0.0.1", absent.Port);
        var renewalError = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), TestCancellation).AsTask());
        Assert.Contains("replica", renewalError.Message, StringComparison.Ordinal);
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            Acquire(store, CreateCandidacy("node-2", LeaseDuration)));
        Assert.Contains("replica", error.Message, StringComparison.Ordinal);

        await admin.ExecuteAsync("REPLICAOF", "NO", "ONE");
        await Until(
            async () => await TryRenewAsync(store, grant.Term) == RenewAnswer.Renewed, "the renewal succeeds again");
    }

    [Fact]
    public async Task A_candidate_on_a_read_only_replica_reports_the_error_and_leads_after_the_promotion()
    {
        await using var candidate = new Candidate(
            Election,
            Store(await ConnectAsync(AddressOf(_replica.Port))),
            new ElectionOptions { NodeId = "node-1", LeaseDuration = LeaseDuration });
        await candidate.StartAsync();
        await Until(
            () => candidate.StoreError?.Contains("replica", StringComparison.Ordinal) == true,
            "the candidate reports the replica error");
        Assert.False(candidate.IsLeader);
        await _replicaAdmin.ExecuteAsync("REPLICAOF", "NO", "ONE");
        await Until(() => candidate.IsLeader, "the candidate leads on the promoted server");
    }

    private async Task<RedisStore> StoreAsync(int confirmByReplicas) =>
        DisposeAfterTest(new RedisStore(await ConnectAsync(AddressOf(_proxy.Port)), Clock, confirmByReplicas));

    private string AddressOf(int port) => $"127.0.0.1:{port},password={Server.Password},abortConnect=false";

    private Task AttachReplicaAsync() => AttachReplicaAsync(_replicaAdmin);

    private async Task AttachReplicaAsync(IDatabase replica)
    {
        await replica.ExecuteAsync("CONFIG", "SET", "masterauth", Server.Password);
        await replica.ExecuteAsync("REPLICAOF", "127.0.0.1", Server.Port);
        await replica.UntilResponseContainsAsync("master_link_status:up", "INFO", "replication");
        await Until(
            async () => !(await Admin.TextAsync("INFO", "replication")).Contains("state=wait", StringComparison.Ordinal)
                && !(await Admin.TextAsync("INFO", "replication")).Contains("state=send", StringComparison.Ordinal),
            "the primary reports the replica as online");
    }

    /// <summary>Breaks replication: the server remains a replica, but receives no further writes.</summary>
    private async Task DisconnectReplicaAsync()
    {
        await _replicaAdmin.ExecuteAsync("CONFIG", "SET", "masterauth", "not-the-password");
        await _replicaAdmin.ExecuteAsync("CLIENT", "KILL", "TYPE", "master");
        await Admin.UntilResponseContainsAsync("connected_slaves:0", "INFO", "replication");
    }

    /// <summary>Promotes the replica and redirects all proxied clients to it.</summary>
    private async Task PromoteAsync()
    {
        await _replicaAdmin.ExecuteAsync("REPLICAOF", "NO", "ONE");
        _proxy.MoveTo(_replica.Port);
    }

    private static async Task<bool> IsReachableAsync(ReplicaConfirmation confirmation)
    {
        try
        {
            confirmation.OnConnectionLost();
            return (await confirmation.GetReplicationIdAsync(LeaseDuration, default)).Length > 0;
        }
        catch (StoreUnavailableException)
        {
            return false;
        }
    }
}
