using System.Collections.Concurrent;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// An election store for Redis 5 or later. The lease is a key with an expiry (<c>SET NX PX</c>), every operation is one
/// script, and waiting candidates are notified through pub/sub instead of polling.
/// </summary>
/// <remarks>
/// <para>
/// An idle follower sends one request per lease duration, its heartbeat. A leader that resigns hands over to the best
/// waiting candidate within milliseconds. A leader that is killed is replaced at most 50 ms after its lease expires,
/// plus 5 ms for each dead waiter beyond the eighth that is ahead of the first live one.
/// </para>
/// <para>
/// Requests time out after a third of the lease duration, or after 5 s if they do not involve a lease. Beyond 256
/// concurrent requests, subscriptions, lease reads and heartbeats are queued for up to 30 s. For the guarantees after
/// data loss or a replica promotion, see <see cref="Candidacy.KnownTerms"/> and <see cref="FencingToken"/>.
/// </para>
/// <para>
/// If the lease duration is below 10 s and the client's <see cref="ConfigurationOptions.AsyncTimeout"/> has its default
/// value, the store lowers that timeout to half the lease duration (at least 1 s) while the server is unresponsive, so
/// that the client replaces a dead connection sooner.
/// </para>
/// </remarks>
public sealed class RedisStore : IElectionStore, IStoreCapabilities, IRedisLocation
{
    private readonly TimeProvider _clock;
    private readonly IConnectionMultiplexer _multiplexer;
    private readonly ConnectionWatch _connection;
    private readonly ClientCheck _client;
    private readonly RedisCalls _calls;
    private readonly RedisMembers _members;
    private readonly RedisLedger _ledger;
    private readonly Observations _observations;
    private readonly ReplicaConfirmation? _confirmation;
    private readonly BlockingRenewer _separateRenewer;
    private readonly BlockingRenewer? _blockingRenewer;
    private readonly OverdueRenewals _overdueRenewals;
    private readonly HeldTerms<HeldLease> _held = new();
    private readonly ConcurrentDictionary<(string Election, CandidateId Id), RedisQueueEntry> _queueEntries = new();

    static RedisStore() => StoreCapabilities.Declare("redis", CommonCapabilities);

    /// <summary>The capabilities of every Redis store, including one that has not connected yet.</summary>
    internal static StoreCapabilities CommonCapabilities =>
        new() { CanFailOverOnDisconnect = true, MaxPartitions = PartitionElections.MaxPartitions };

    /// <summary>
    /// Creates a store in the default database of an existing client. The store does not dispose the client.
    /// </summary>
    public RedisStore(IConnectionMultiplexer connection)
        : this(connection, BootClock.Instance)
    {
    }

    /// <summary>
    /// Creates a store in the default database of an existing client, with optional confirmation by replicas.
    /// </summary>
    /// <param name="connection">The client. Several stores can share it, and none of them disposes it.</param>
    /// <param name="clock">A clock that keeps running while the host is suspended.</param>
    /// <param name="confirmByReplicas">
    /// The number of replicas, counting every one that a failover could promote. The default, 0, disables confirmation.
    /// Otherwise a term and each renewal take effect only after all replicas have them, so that a promoted replica
    /// cannot elect a second leader during the first one's trust window. No node leads while a replica is unavailable.
    /// Each confirmation blocks the connection for up to a sixth of the lease duration, so give the store a dedicated
    /// client. The servers' clocks must agree within the safety margin. Redis Cluster is not supported.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="confirmByReplicas"/> is negative.</exception>
    public RedisStore(IConnectionMultiplexer connection, TimeProvider clock, int confirmByReplicas = 0)
    {
        ArgumentNullException.ThrowIfNull(connection);
        ArgumentNullException.ThrowIfNull(clock);
        ArgumentOutOfRangeException.ThrowIfNegative(confirmByReplicas);
        _clock = clock;
        _multiplexer = connection;
        _client = new ClientCheck(connection);
        _calls = new RedisCalls(connection, clock);
        _members = new RedisMembers(_calls);
        _ledger = new RedisLedger(_calls);
        _observations = new Observations(Kind, lease => new RedisLeaseWatch(_calls, lease));
        ConfirmByReplicas = confirmByReplicas;
        if (confirmByReplicas > 0)
            _confirmation = ReplicaConfirmation.For(connection, _calls, clock, confirmByReplicas);
        _separateRenewer = new BlockingRenewer(connection, _calls, _held);
        _overdueRenewals = new OverdueRenewals(_calls, _separateRenewer);
        // With replicas to confirm or with Sentinels, a safe renewal needs more than the script.
        var usesSentinel = _calls.UsesSentinel || !string.IsNullOrEmpty(connection.CopyOptions().ServiceName);
        if (confirmByReplicas == 0 && !usesSentinel)
            _blockingRenewer = _separateRenewer;
        _connection = new ConnectionWatch(connection, Listeners);
    }

    /// <summary>
    /// The number of replicas that must confirm each term and renewal; 0 if confirmation is disabled.
    /// </summary>
    public int ConfirmByReplicas { get; }

    /// <summary>
    /// The prefix of all keys and channels, such as <c>shop:</c>. Empty by default. It must be the same on every node,
    /// so stop all nodes before changing it. Fenced writes (<see cref="Fencing.RedisFence"/>) need a database with the
    /// same prefix, which the client's <c>WithKeyPrefix</c> provides.
    /// </summary>
    public string KeyPrefix
    {
        get => _calls.KeyPrefix;
        init => _calls.KeyPrefix = KeyPrefixes.Validate(value);
    }

    /// <inheritdoc cref="RedisStoreOptions.AllowEviction"/>
    public bool AllowEviction
    {
        get;
        init
        {
            field = value;
            var rules = value ? ServerRules.OnePrimary : ServerRules.KeepsKeys;
            _calls.Servers = ServerCheck.For(_multiplexer, _multiplexer.GetDatabase().Database, rules, _clock);
        }
    }

    /// <inheritdoc/>
    public string Kind => "redis";

    RedisLocation IRedisLocation.Location => new(() => _multiplexer, KeyPrefix);

    StoreCapabilities IStoreCapabilities.Capabilities => field ??= StoreCapabilities.OfKind(Kind) with
    {
        Clock = _clock,
        ReadValueAsync = _ledger.ReadValueAsync,
        ReadValuesAsync = _ledger.ReadValuesAsync,
        RenewBlocking = _blockingRenewer is null ? null : _blockingRenewer.Renew,
        StartCheck = _calls.Servers.VerifyIfConnectedAsync,
        IsConnected = () => _calls.Servers.IsConnected,
    };

    /// <inheritdoc/>
    public string Promise => GetGuarantee(ConfirmByReplicas);

    /// <summary>Describes the guarantee of a store with the given number of confirming replicas.</summary>
    internal static string GetGuarantee(int confirmByReplicas) => confirmByReplicas == 0
        ? "one leader at a time unless the server loses data or a lagging replica is promoted; "
            + "stale fenced writes are rejected"
        : "one leader at a time unless the server loses data, "
        + $"even if one of its {confirmByReplicas} replicas is promoted; "
            + "stale fenced writes are rejected";

    /// <inheritdoc/>
    public async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(candidacy);
        _client.Run(candidacy);
        _calls.DeadConnectionTimeout?.Register(candidacy.LeaseDuration);
        var queueEntry = new RedisQueueEntry(_calls, _clock, _confirmation, candidacy);
        var entry = KeyValuePair.Create((candidacy.Election, candidacy.Id), queueEntry);
        _queueEntries[entry.Key] = queueEntry;
        try
        {
            var grant = await LeaseWaiter.AcquireAsync(queueEntry, _clock, cancellationToken);
            var connection = candidacy.FailoverOnDisconnect
                ? new LeaderConnection(_calls, grant.Term, candidacy)
                : null;
            _held.Add(grant.Term, new HeldLease(candidacy, connection))?.Connection?.Dispose();
            // The term's work can fill the pool from its first line.
            if (_blockingRenewer is not null)
                await _blockingRenewer.PrepareAsync(grant.Term, candidacy.LeaseDuration, cancellationToken);
            connection?.Start();
            return grant;
        }
        finally
        {
            _queueEntries.TryRemove(entry);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<RenewAnswer> RenewAsync(
        Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var connection = _held.Find(term)?.Connection;
        if (connection is { HasClosed: true })
        {
            // A successor may already be the leader.
            Forget(term);
            return RenewAnswer.Lost;
        }

        _calls.Servers.ThrowIfRefused();
        var timeout = RequestTimeout.ForLease(leaseDuration);
        var replicationId = _confirmation is null
            ? null
            : await _confirmation.GetReplicationIdAsync(timeout, cancellationToken);
        var script = connection is null ? RedisScript.Renew : RedisScript.RenewConnected;
        var renewal = RenewOnClientAsync(script, term, leaseDuration, cancellationToken);
        // The replicas' confirmation needs the client, so a renewal that overtakes its requests would gain nothing.
        var answer = await (_confirmation is null ? _overdueRenewals.WaitAsync(renewal, term, leaseDuration) : renewal);
        if (answer == RenewAnswer.Renewed)
        {
            if (replicationId is not null)
                await _confirmation!.ConfirmAsync(replicationId, timeout, cancellationToken);
            _ = _blockingRenewer?.PrepareAsync(term, leaseDuration, CancellationToken.None);
            return RenewAnswer.Renewed;
        }

        Forget(term);
        return RenewAnswer.Lost;
    }

    /// <inheritdoc/>
    public async ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        Forget(term);
        await _calls.RunLeaseScriptAsync(
            RedisScript.Release,
            term.Election,
            term.Candidate.ToString(),
            [term.Token],
            RequestTimeout.Max,
            cancellationToken);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        _observations.ObserveAsync(election, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(self);
        return _members.HeartbeatAsync(self, _queueEntries.ContainsKey((self.Election, self.Id)), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _members.ListAsync(election, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _members.LeaveAsync(election, id, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<int> RemoveStaleAsync(string election, TimeSpan nodeTimeout, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _members.RemoveStaleAsync(election, nodeTimeout, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _ledger.ReadAsync(election, prefix, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _ledger.WriteAsync(term, key, value, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask DeleteAsync(Term term, string key, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _ledger.DeleteAsync(term, key, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _ledger.AppendAsync(term, log, entry, keep, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return _ledger.ReadLogAsync(election, log, cancellationToken);
    }

    /// <summary>Unsubscribes from the client's connection events. The client stays open.</summary>
    public ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        _connection.Dispose();
        _separateRenewer.Dispose();
        _calls.DeadConnectionTimeout?.Restore(ConnectionType.Interactive);
        _calls.DeadConnectionTimeout?.Restore(ConnectionType.Subscription);
        foreach (var lease in _held.All)
            lease.Connection?.Abort();
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Each term has a separate renewal request, so that its trust window starts when that request is sent. The client
    /// batches requests that are due at the same time.
    /// </summary>
    private async Task<RenewAnswer> RenewOnClientAsync(
        RedisScript script, Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        var result = await _calls.RunLeaseScriptAsync(
            script,
            term.Election,
            term.Candidate.ToString(),
            [term.Token, LeaseState.ToMilliseconds(leaseDuration)],
            RequestTimeout.ForLease(leaseDuration),
            cancellationToken);
        return (int)result == 1 ? RenewAnswer.Renewed : RenewAnswer.Lost;
    }

    private void Forget(Term term) => _held.Remove(term)?.Connection?.Dispose();

    private IEnumerable<IConnectionListener> Listeners()
    {
        foreach (var lease in _held.All)
            yield return lease;
        if (_confirmation is not null)
            yield return _confirmation;
        foreach (var queueEntry in _queueEntries.Values)
            yield return queueEntry;
        foreach (var watch in _observations.Watches.OfType<IConnectionListener>())
            yield return watch;
    }
}
