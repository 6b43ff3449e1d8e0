using System.Collections.Concurrent;
using AspireElection.Timing;
using k8s;

namespace AspireElection.Stores.Kubernetes;

/// <summary>
/// An election store that uses a Kubernetes Lease (<c>coordination.k8s.io/v1</c>) named after the election. Other
/// leader election implementations, such as client-go's, can compete for the same Lease.
/// </summary>
/// <remarks>
/// <para>
/// Requires the verbs create, list, watch and patch on leases in its namespace. The next candidate takes over within
/// milliseconds when the leader resigns, and after the lease expires when the leader is unresponsive.
/// </para>
/// <para>
/// An idle follower sends one request per lease duration. A leader sends one per renewal, plus one per lease duration
/// if there are more than about a hundred members. Requests time out after a third of the lease duration, or after 5
/// seconds if they do not involve a lease.
/// </para>
/// <para>
/// The members and the ledger are stored in two more Leases, <c>NAME.members</c> and <c>NAME.ledger</c>. Each holds up
/// to 256 KiB, which is enough for about 500 members.
/// </para>
/// </remarks>
public sealed class KubernetesStore : IElectionStore, IStoreCapabilities
{
    private readonly ConcurrentDictionary<string, ElectionLeases> _elections = new(StringComparer.Ordinal);
    private readonly Observations _observations;
    private readonly IKubernetes _client;
    private readonly bool _ownsClient;
    private readonly TimeProvider _clock;
    private readonly LeaseApi _api;
    private readonly Permissions _permissions;
    private readonly FirstReadFence _fence;
    private volatile bool _disposed;

    /// <summary>Creates a Kubernetes store. No request is sent until the store is first used.</summary>
    /// <param name="options">The cluster and namespace. Defaults to <see cref="KubernetesOptions.Read"/>.</param>
    /// <exception cref="ArgumentException">
    /// No options were passed, and no usable Kubernetes configuration was found.
    /// </exception>
    public KubernetesStore(KubernetesOptions? options = null)
        : this(options ?? KubernetesOptions.Read(), BootClock.Instance)
    {
    }

    /// <summary>
    /// Creates a Kubernetes store that uses an existing client. The caller must dispose the client after the store.
    /// </summary>
    /// <param name="client">The API server client.</param>
    /// <param name="space">The namespace of the Leases.</param>
    /// <param name="clock">
    /// A clock that keeps running while the host is suspended. Defaults to the system's boot clock.
    /// </param>
    public KubernetesStore(IKubernetes client, string space, TimeProvider? clock = null)
        : this(client, space, clock ?? BootClock.Instance, ownsClient: false)
    {
    }

    private KubernetesStore(KubernetesOptions options, TimeProvider clock)
        : this(new k8s.Kubernetes(options.Configuration), options.Namespace, clock, ownsClient: true)
    {
    }

    private KubernetesStore(IKubernetes client, string space, TimeProvider clock, bool ownsClient)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentException.ThrowIfNullOrEmpty(space);
        (_client, _ownsClient) = (client, ownsClient);
        _clock = clock;
        _api = new LeaseApi(client, space, clock);
        _permissions = new Permissions(client, space, clock);
        _fence = new FirstReadFence(term => WriteLedgerAsync(LedgerWrite.Fence(term), CancellationToken.None));
        _observations = new Observations(Kind, observed => GetLeases(observed.Election).Leader.Watch(observed));
    }

    /// <inheritdoc/>
    public string Kind => "kubernetes";

    StoreCapabilities IStoreCapabilities.Capabilities =>
        field ??= new() { Clock = _clock };

    /// <inheritdoc/>
    public string Promise =>
        "one leader at a time unless the Lease is manually deleted or edited; stale fenced writes are rejected";

    /// <inheritdoc/>
    public async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(candidacy);
        return await _permissions.AcquireAsync(
            () => _fence.TrackAsync(GetLeases(candidacy.Election).Leader.AcquireAsync(candidacy, cancellationToken)),
            cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(term);
        return GetLeases(term.Election).Leader.RenewAsync(term, leaseDuration, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(term);
        _fence.Forget(term);
        return GetLeases(term.Election).Leader.ReleaseAsync(term, cancellationToken);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        _observations.ObserveAsync(election, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(self);
        return GetLeases(self.Election).Members.HeartbeatAsync(self, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return GetLeases(election).Members.ListAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return GetLeases(election).Members.LeaveAsync(id, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<int> RemoveStaleAsync(string election, TimeSpan nodeTimeout, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return GetLeases(election).Members.RemoveStaleAsync(nodeTimeout, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        await _fence.BeforeReadAsync(election, cancellationToken);
        return (await GetLeases(election).Ledger.ReadAsync(cancellationToken)).Read(prefix);
    }

    /// <inheritdoc/>
    public ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return new(WriteLedgerAsync(LedgerWrite.Set(term, key, value), cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask DeleteAsync(Term term, string key, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return new(WriteLedgerAsync(LedgerWrite.Delete(term, key), cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        return new(WriteLedgerAsync(LedgerWrite.Append(term, log, entry, keep), cancellationToken));
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        await _fence.BeforeReadAsync(election, cancellationToken);
        return (await GetLeases(election).Ledger.ReadAsync(cancellationToken)).ReadLog(log);
    }

    /// <summary>Closes the connections to the server. Leases that are still held are left to expire.</summary>
    public ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        _disposed = true;
        if (_ownsClient)
            _client.Dispose();
        return ValueTask.CompletedTask;
    }

    private Task WriteLedgerAsync(LedgerWrite write, CancellationToken cancellationToken) =>
        GetLeases(write.Term.Election).Ledger.WriteAsync(write, cancellationToken);

    private ElectionLeases GetLeases(string election)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        return _elections.GetOrAdd(election, static (name, api) =>
        {
            var cache = new LeaseCache(api, LeaseNames.Leader(name));
            var members = new MembersLease(api, LeaseNames.Members(name));
            var queue = new WaitQueue(members);
            return new ElectionLeases(
                new LeaderLease(api, name, cache, members, queue),
                new MemberList(api, cache, members, queue),
                new LedgerLease(api, name));
        }, _api);
    }

    private sealed record ElectionLeases(LeaderLease Leader, MemberList Members, LedgerLease Ledger);
}
