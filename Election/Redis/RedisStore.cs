using System.Collections.Concurrent;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Elections in Redis 5 or later: the seat is a key with an end (<c>SET NX PX</c>), every step is one script, and
/// candidates wait to be told instead of asking.
/// </summary>
/// <remarks>
/// An idle follower sends one request a lease, its heartbeat. A resigning leader hands the seat to the best waiter
/// within milliseconds; a killed one is followed at most its remaining lease and 50 ms later, and 5 ms more for each
/// dead waiter beyond the eighth before the first that lives. Requests are bounded by a
/// third of the lease, those without a lease by 5 s; beyond 256 at once, subscriptions, looks and heartbeats queue for up to 30 s. What holds over a wiped or promoted server stands in
/// <see cref="Candidacy.KnownTerms"/> and <see cref="FencingToken"/>.
/// <para>
/// If the lease duration is below 10 s and the client's <see cref="ConfigurationOptions.AsyncTimeout"/> has its default
/// value, the store lowers that timeout to half the lease duration (at least 1 s) while the server is unresponsive, so
/// that the client replaces a dead connection sooner.
/// </para>
/// </remarks>
public sealed class RedisStore : IElectionStore, IStoreCapabilities
{
    private readonly TimeProvider _clock;
    private readonly ConnectionWatch _connection;
    private readonly RedisCalls _calls;
    private readonly RedisMembers _members;
    private readonly RedisLedger _ledger;
    private readonly Observations _observations;
    private readonly ReplicaConfirmation? _confirmation;
    private readonly HeldTerms<HeldSeat> _held = new();
    private readonly ConcurrentDictionary<(string Election, CandidateId Id), RedisPlaceInLine> _places = new();

    /// <summary>Elections over an existing client, in its default database. It is not disposed with the store.</summary>
    public RedisStore(IConnectionMultiplexer connection)
        : this(connection, BootClock.Instance)
    {
    }

    /// <summary>Elections over an existing client, in its default database.</summary>
    /// <param name="connection">Many stores may share it; it is not disposed with the store.</param>
    /// <param name="clock">Must go on while the host is suspended.</param>
    /// <param name="confirmByReplicas">
    /// How many replicas the server has, all those counted that a failover could promote; 0, the default, asks none. A
    /// term and each renewal of it count only when all of them have it, so that no second leader is elected on a
    /// promoted one before the trust in the first has ended. While one of them is away nobody leads. Each confirmation
    /// holds up what else is sent over the connection, at most for a sixth of the lease: give the store one of its own.
    /// The clocks of the servers must agree within the margin; not for a cluster.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="confirmByReplicas"/> is below 0.</exception>
    public RedisStore(IConnectionMultiplexer connection, TimeProvider clock, int confirmByReplicas = 0)
    {
        ArgumentNullException.ThrowIfNull(connection);
        ArgumentNullException.ThrowIfNull(clock);
        ArgumentOutOfRangeException.ThrowIfNegative(confirmByReplicas);
        _clock = clock;
        _calls = new RedisCalls(connection, clock);
        _members = new RedisMembers(_calls);
        _ledger = new RedisLedger(_calls);
        _observations = new Observations(Kind, seat => new RedisSeatWatch(_calls, seat));
        ConfirmByReplicas = confirmByReplicas;
        if (confirmByReplicas > 0)
            _confirmation = ReplicaConfirmation.Of(connection, _calls, clock, confirmByReplicas);
        _connection = new ConnectionWatch(connection, Listeners);
    }

    /// <summary>By how many replicas a term and each renewal of it are confirmed; 0 when none are asked.</summary>
    public int ConfirmByReplicas { get; }

    /// <summary>
    /// What the names of all keys and channels begin with, such as <c>shop:</c>; the same on every node, so stop all of them to change it. Default: nothing. Fenced writes
    /// (<see cref="Fencing.RedisFence"/>) need a database with the same prefix, by <c>WithKeyPrefix</c> of the client.
    /// </summary>
    public string KeyPrefix
    {
        get => _calls.KeyPrefix;
        init => _calls.KeyPrefix = KeyPrefixes.Checked(value);
    }

    /// <inheritdoc/>
    public string Kind => "redis";

    StoreCapabilities IStoreCapabilities.Capabilities =>
        field ??= new() { Clock = _clock, DisconnectFailover = DisconnectFailover.OptIn };

    /// <inheritdoc/>
    public string Promise => PromiseOf(ConfirmByReplicas);

    /// <summary>What a store promises whose terms so many replicas confirm.</summary>
    internal static string PromiseOf(int confirmByReplicas) => confirmByReplicas == 0
        ? "one leader at a time while its server loses no data and no replica without the last write is promoted; "
            + "stale writes are refused in any case"
        : $"one leader at a time while its server loses no data, also when one of its {confirmByReplicas} replicas is promoted; "
            + "stale writes are refused in any case";

    /// <inheritdoc/>
    public async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(candidacy);
        _calls.DeadConnectionTimeout?.Register(candidacy.LeaseDuration);
        var place = new RedisPlaceInLine(_calls, _clock, _confirmation, candidacy);
        var entry = KeyValuePair.Create((candidacy.Election, candidacy.Id), place);
        _places[entry.Key] = place;
        try
        {
            var grant = await LeaseWaiter.AcquireAsync(place, _clock, cancellationToken);
            var connection = candidacy.ReplacesDisconnected ? new LeaderConnection(_calls, grant.Term, candidacy) : null;
            _held.Add(grant.Term, new HeldSeat(candidacy, connection))?.Connection?.Dispose();
            connection?.Begin();
            return grant;
        }
        finally
        {
            _places.TryRemove(entry);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var connection = _held.Of(term)?.Connection;
        if (connection is { HasClosed: true })
        {
            // Its successor may lead already.
            Forget(term);
            return RenewAnswer.Lost;
        }

        var bound = RequestBound.Of(leaseDuration);
        var history = _confirmation is null ? null : await _confirmation.HistoryAsync(bound, cancellationToken);
        RedisValue[] values = [term.Token, SeatState.Milliseconds(leaseDuration)];
        // A script for each term, so that each is anchored at its own sending; the client writes those that are due together in one go.
        var answer = await _calls.SeatAsync(
            connection is null ? RedisScript.Renew : RedisScript.RenewConnected, term.Election, term.Candidate.ToString(), values, bound, cancellationToken);
        if ((int)answer == 1)
        {
            if (history is not null)
                await _confirmation!.ConfirmAsync(history, bound, cancellationToken);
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
        await _calls.SeatAsync(
            RedisScript.Release, term.Election, term.Candidate.ToString(), [term.Token], RequestBound.Longest, cancellationToken);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        _observations.ObserveAsync(election, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(self);
        return _members.HeartbeatAsync(self, _places.ContainsKey((self.Election, self.Id)), cancellationToken);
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

    /// <summary>Stops listening to the client, which stays open.</summary>
    public ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        _connection.Dispose();
        _calls.DeadConnectionTimeout?.Restore(ConnectionType.Interactive);
        _calls.DeadConnectionTimeout?.Restore(ConnectionType.Subscription);
        foreach (var seat in _held.All)
            seat.Connection?.End();
        return ValueTask.CompletedTask;
    }

    private void Forget(Term term) => _held.Remove(term)?.Connection?.Dispose();

    private IEnumerable<IConnectionListener> Listeners()
    {
        foreach (var seat in _held.All)
            yield return seat;
        if (_confirmation is not null)
            yield return _confirmation;
        foreach (var place in _places.Values)
            yield return place;
        foreach (var watch in _observations.Watches.OfType<IConnectionListener>())
            yield return watch;
    }
}
