using AspireElection.Faults.Harness;
using AspireElection.Fencing;
using AspireElection.Stores.Redis;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Tests.Redis;

/// <summary>The guarantees when a replica is promoted, with and without confirmation by replicas.</summary>
public sealed class ReplicaTests(RedisServer server) : RedisTests(server)
{
    private static readonly TimeSpan Lease = TestLeases.ForDirectCalls;

    private readonly RedisServer _replica = new();
    private IDatabase _replicaAdmin = null!;
    private TcpProxy _address = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        await _replica.StartAsync();
        _replicaAdmin = (await ConnectAsync(_replica.AdminConnectionString)).GetDatabase();
        // Both servers share one address and password, so clients cannot distinguish them.
        await _replicaAdmin.ExecuteAsync("CONFIG", "SET", "requirepass", Server.Password);
        await Admin.ExecuteAsync("CONFIG", "SET", "repl-diskless-sync-delay", 0);
        await FollowAsync();
        _address = new TcpProxy(Server.Port);
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (_address is not null)
            await _address.DisposeAsync();
        await _replica.DisposeAsync();
    }

    /// <summary>
    /// Acquires with retries, because the replica may confirm late or the connection may close during a failover.
    /// </summary>
    private Task<Grant> AcquireConfirmed(RedisStore store, Candidacy candidacy) => AcquireOnceBack(store, () => candidacy);

    [Fact]
    public async Task With_confirmation_a_promoted_replica_grants_no_lease_before_a_confirmed_term_expires()
    {
        var one = await StoreAsync(confirmByReplicas: 1);
        var first = await AcquireConfirmed(one, Stand("node-1", Lease));
        var renewedAt = BootClock.Instance.GetTimestamp();
        Assert.Equal(RenewAnswer.Renewed, await one.RenewAsync(first.Term, Lease, Ending));

        await PromoteAsync();
        var second = await Acquire(await StoreAsync(confirmByReplicas: 0), Stand("node-2", Lease));

        AssertWaited(second, renewedAt, Lease);
        Assert.True(second.Term.Token > first.Term.Token);
    }

    [Fact]
    public async Task With_confirmation_a_term_that_no_replica_has_is_not_granted_and_is_released()
    {
        var one = await StoreAsync(confirmByReplicas: 1);
        await CutReplicaAsync();

        var refused = await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(one, Stand("node-1", LongLease)));

        Assert.StartsWith($"redis 127.0.0.1:{_address.Port} ", refused.Message, StringComparison.Ordinal);
        Assert.Contains("0 of 1 replicas", refused.Message, StringComparison.Ordinal);
        await Until(async () => !await Admin.KeyExistsAsync(Key("seat")), "the unconfirmed term is released");
        await FollowAsync();
        await AcquireConfirmed(one, Stand("node-1"));
    }

    [Fact]
    public async Task With_confirmation_a_renewal_that_no_replica_has_throws_store_unavailable()
    {
        var one = await StoreAsync(confirmByReplicas: 1);
        var grant = await AcquireConfirmed(one, Stand("node-1"));
        await CutReplicaAsync();
        await Assert.ThrowsAsync<StoreUnavailableException>(() => one.RenewAsync(grant.Term, Lease, Ending).AsTask());
        await FollowAsync();
        await Until(async () => await TryRenewAsync(one, grant.Term) == RenewAnswer.Renewed, "the replica confirms a renewal");
    }

    [Fact]
    public async Task With_confirmation_every_connected_replica_must_confirm_even_beyond_the_configured_number()
    {
        var (second, admin) = await AnotherServerAsync();
        await FollowAsync(admin);
        var two = await StoreAsync(confirmByReplicas: 2);
        var grant = await AcquireConfirmed(two, Stand("node-1"));

        second.Freeze();
        var told = await Assert.ThrowsAsync<StoreUnavailableException>(() => two.RenewAsync(grant.Term, LongLease, Ending).AsTask());
        Assert.Contains("1 of 2 replicas", told.Message, StringComparison.Ordinal);
        var one = await StoreAsync(confirmByReplicas: 1);
        await Assert.ThrowsAsync<StoreUnavailableException>(() => one.RenewAsync(grant.Term, Lease, Ending).AsTask());
        second.Continue();
        await Until(async () => await TryRenewAsync(one, grant.Term) == RenewAnswer.Renewed, "both replicas confirm a renewal");
    }

    [Fact]
    public async Task With_confirmation_a_renewal_that_the_promoted_server_never_saw_is_not_confirmed_by_its_replicas()
    {
        var one = await StoreAsync(confirmByReplicas: 1);
        await AcquireConfirmed(one, Stand("node-1"));
        var primary = await Admin.TextAsync("INFO", "replication");
        var confirmation = new ReplicaConfirmation(
            new RedisCalls(await ConnectAsync(AddressOf(_address.Port)), BootClock.Instance), BootClock.Instance, 0);
        await PromoteAsync();
        // The old server acknowledged the renewal, but the confirmation is sent to the promoted one.
        var history = ReplicationState.Parse(primary).History;
        await Until(async () => await AnswersAsync(confirmation), "the client found the promoted server");
        var doubted = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => confirmation.ConfirmAsync(history, Lease, Ending).AsTask());
        Assert.Contains("replaced", doubted.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_confirmation_renewals_of_many_elections_share_one_wait()
    {
        // As in a host, there is one client and a store for each election.
        var connection = await ConnectAsync(AddressOf(_address.Port));
        var stores = Enumerable.Range(0, 100).Select(_ => Keep(new RedisStore(connection, Clock, confirmByReplicas: 1))).ToArray();
        var grants = await Task.WhenAll(stores.Select((store, i) => store.AcquireAsync(
            new Candidacy($"{Election}-{i}", new CandidateId("node", "x"), TimeSpan.FromMinutes(1)), Ending).AsTask()));
        await ForgetRequestsAsync();
        var answers = await Task.WhenAll(stores.Select((store, i) => store.RenewAsync(grants[i].Term, TimeSpan.FromMinutes(1), Ending).AsTask()));
        Assert.All(answers, a => Assert.Equal(RenewAnswer.Renewed, a));
        Assert.InRange(await Admin.CallsAsync("wait"), 1, 50);
    }

    [Fact]
    public async Task Without_confirmation_a_term_that_the_promoted_replica_never_saw_is_lost_and_fenced_off()
    {
        var doubted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var one = await TaughtStoreAsync(AddressOf(_address.Port));
        await CutReplicaAsync();
        var first = await AcquireConfirmed(one, Stand("node-1", renewNow: () => doubted.TrySetResult()));

        await PromoteAsync();
        var second = await Acquire(await StoreAsync(confirmByReplicas: 0), Stand("node-2"));

        await doubted.Task.WaitAsync(Bound);
        await Until(async () => await TryRenewAsync(one, first.Term) == RenewAnswer.Lost, "the promoted server reports the term as lost");
        Assert.True(second.Term.Token > first.Term.Token);
        await Assert.ThrowsAsync<StaleTermException>(
            () => RedisFence.SetAsync(_replicaAdmin, first.Term, Key("cache"), "stale"));
    }

    [Fact]
    public async Task A_leader_that_the_promoted_replica_has_never_seen_connected_keeps_its_lease()
    {
        var one = await TaughtStoreAsync();
        var first = await AcquireConfirmed(one, StandConnected("node-1"));
        var waiting = AcquireConfirmed(await StoreAsync(confirmByReplicas: 0), StandConnected("node-2"));
        await UntilWaiting(1);
        await Admin.Multiplexer.UntilSeenConnectedAsync(Election, first.Term.Token);
        await Until(async () => await _replicaAdmin.KeyExistsAsync(Key("seat")), "the replica has the term");

        await PromoteAsync();
        var second = await waiting.WaitAsync(Bound);

        AssertWaited(second, first.AnchoredAt, Lease);
    }

    private Candidacy StandConnected(string node) => new(Election, new CandidateId(node, "1"), Lease) { ReplacesDisconnected = true };

    [Fact]
    public async Task Renewals_fail_while_the_server_is_a_read_only_replica_and_succeed_once_it_is_promoted()
    {
        var (own, admin) = await AnotherServerAsync();
        var store = Store(await ConnectAsync(own.ConnectionString));
        var grant = await Acquire(store, Stand("node-1"));
        // The primary does not exist, so the server keeps its data and rejects writes.
        using var absent = new RefusingPort();
        await admin.ExecuteAsync("REPLICAOF", "127.0.0.1", absent.Port);
        var unknown = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), Ending).AsTask());
        Assert.Contains("replica", unknown.Message, StringComparison.Ordinal);
        var refused = await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, Stand("node-2", Lease)));
        Assert.Contains("replica", refused.Message, StringComparison.Ordinal);

        await admin.ExecuteAsync("REPLICAOF", "NO", "ONE");
        await Until(async () => await TryRenewAsync(store, grant.Term) == RenewAnswer.Renewed, "the renewal succeeds again");
    }

    [Fact]
    public async Task A_candidate_on_a_read_only_replica_reports_the_error_and_leads_after_the_promotion()
    {
        await using var candidate = new Candidate(
            Election, Store(await ConnectAsync(AddressOf(_replica.Port))), new ElectionOptions { NodeId = "node-1", LeaseDuration = Lease });
        await candidate.StartAsync();
        await Until(() => candidate.StoreTrouble?.Contains("replica", StringComparison.Ordinal) == true, "the candidate reports the replica error");
        Assert.False(candidate.IsLeader);
        await _replicaAdmin.ExecuteAsync("REPLICAOF", "NO", "ONE");
        await Until(() => candidate.IsLeader, "the candidate leads on the promoted server");
    }

    private async Task<RedisStore> StoreAsync(int confirmByReplicas) =>
        Keep(new RedisStore(await ConnectAsync(AddressOf(_address.Port)), Clock, confirmByReplicas));

    private string AddressOf(int port) => $"127.0.0.1:{port},password={Server.Password},abortConnect=false";

    private Task FollowAsync() => FollowAsync(_replicaAdmin);

    private async Task FollowAsync(IDatabase replica)
    {
        await replica.ExecuteAsync("CONFIG", "SET", "masterauth", Server.Password);
        await replica.ExecuteAsync("REPLICAOF", "127.0.0.1", Server.Port);
        await replica.UntilSaysAsync("master_link_status:up", "INFO", "replication");
        await Until(
            async () => !(await Admin.TextAsync("INFO", "replication")).Contains("state=wait", StringComparison.Ordinal)
                && !(await Admin.TextAsync("INFO", "replication")).Contains("state=send", StringComparison.Ordinal),
            "the primary reports the replica as online");
    }

    /// <summary>Breaks replication: the server remains a replica, but receives no further writes.</summary>
    private async Task CutReplicaAsync()
    {
        await _replicaAdmin.ExecuteAsync("CONFIG", "SET", "masterauth", "not-the-password");
        await _replicaAdmin.ExecuteAsync("CLIENT", "KILL", "TYPE", "master");
        await Admin.UntilSaysAsync("connected_slaves:0", "INFO", "replication");
    }

    /// <summary>Promotes the replica and redirects all proxied clients to it.</summary>
    private async Task PromoteAsync()
    {
        await _replicaAdmin.ExecuteAsync("REPLICAOF", "NO", "ONE");
        _address.MoveTo(_replica.Port);
    }

    private static async Task<bool> AnswersAsync(ReplicaConfirmation confirmation)
    {
        try
        {
            confirmation.ConnectionBroke();
            return (await confirmation.HistoryAsync(Lease, default)).Length > 0;
        }
        catch (StoreUnavailableException)
        {
            return false;
        }
    }
}
