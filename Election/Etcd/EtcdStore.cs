using System.Collections.Concurrent;
using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// An election store on etcd 3.4 or later. The leader is the candidate with the oldest key under
/// <c>&lt;election&gt;/</c>, which is attached to its etcd lease. <c>etcdctl elect &lt;election&gt;</c> joins the same
/// queue.
/// </summary>
/// <remarks>
/// The lease duration is rounded up to whole seconds. The next candidate takes over within milliseconds after a leader
/// resigns, and at most the lease duration plus one second after a leader is killed. An idle follower sends at most
/// three requests per lease duration. A store keeps one watch open for all its elections, and each candidate keeps one
/// more. Requests time out after a third of the lease duration, or after 5 s if they involve no lease. For the
/// guarantees after the server loses its data, see <see cref="Candidacy.KnownTerms"/> and <see cref="FencingToken"/>.
/// </remarks>
public sealed partial class EtcdStore : IElectionStore, IStoreCapabilities
{
    private readonly TimeProvider _clock;
    private readonly EtcdClient _client;
    private readonly Observations _observations;
    private readonly ConcurrentDictionary<string, LeaseCache> _caches = new();
    private readonly HeldTerms<HeldLease> _held = new();
    private readonly Lock _gate = new();
    private WatchStream? _termsWatch;

    /// <summary>Creates an etcd store. It does not contact the server until the first call.</summary>
    public EtcdStore(EtcdOptions options)
        : this(options, BootClock.Instance)
    {
    }

    /// <summary>
    /// Creates an etcd store with a custom clock. It does not contact the server until the first call.
    /// </summary>
    /// <param name="options">The connection options.</param>
    /// <param name="clock">A clock that keeps advancing while the machine is suspended.</param>
    /// <exception cref="ArgumentException">There is no endpoint, or the certificates cannot be loaded.</exception>
    public EtcdStore(EtcdOptions options, TimeProvider clock)
        : this(options, clock, null)
    {
    }

    /// <summary>Creates a store that uses the caller's connection factory.</summary>
    internal EtcdStore(EtcdOptions options, TimeProvider clock, Func<int, EtcdConnection>? connect)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(clock);
        if (options.Endpoints.Count == 0)
            throw new ArgumentException(
                $"No etcd endpoint is configured; expected {EtcdOptions.FormatHelp}", nameof(options));
        _clock = clock;
        _client = new EtcdClient(options, clock, connect);
        _observations = new Observations(Kind, observed =>
            new EtcdLeaseWatch(_client, clock, GetCache(observed.Election), GetTermsWatch, observed));
    }

    /// <inheritdoc/>
    public string Kind => "etcd";

    StoreCapabilities IStoreCapabilities.Capabilities =>
        field ??= new() { Clock = _clock };

    /// <inheritdoc/>
    public string Promise =>
        "one leader at a time, unless etcd loses data or a leader's lease is revoked manually; " +
        "stale fenced writes are rejected";

    /// <inheritdoc/>
    public async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(candidacy);
        // A term that timed out was neither released nor reported as lost by a renewal, so its watch is still running.
        _held.RemoveAny(candidacy.Election, candidacy.Id)?.Dispose();
        var entry = new EtcdQueueEntry(_client, _clock, GetCache(candidacy.Election), candidacy);
        var grant = await LeaseWaiter.AcquireAsync(entry, _clock, cancellationToken);
        _held.Add(grant.Term, entry.Held!)?.Dispose();
        return grant;
    }

    /// <inheritdoc/>
    public async ValueTask<RenewAnswer> RenewAsync(
        Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        if (_held.Find(term) is not { } heldLease)
            return RenewAnswer.Lost;
        var result = await heldLease.RenewAsync(leaseDuration, cancellationToken);
        if (result == RenewAnswer.Lost && _held.Remove(term) is not null)
            _ = heldLease.AbandonAsync();
        return result;
    }

    /// <inheritdoc/>
    public async ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        if (_held.Remove(term) is { } heldLease)
        {
            await heldLease.ReleaseAsync(cancellationToken);
            return;
        }

        // The term to release belongs to another process, which has exited. Release the term as its holder would have.
        var response = await _client.ExecuteAsync(Txn.Of(Txn.Get(EtcdKeys.Term(term.Election))), cancellationToken);
        if (TermRecord.Parse(response.KeyOf(0).Value) is { Released: false } record &&
            record.Holder == term.Candidate && record.Token == term.Token)
            await _client.ReleaseAsync(term.Election, record, handover: null, cancellationToken);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        _observations.ObserveAsync(election, cancellationToken);

    /// <summary>Closes the connections to the server. Leases that are still held are left to expire.</summary>
    public ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        foreach (var heldLease in _held.All)
            heldLease.Dispose();
        lock (_gate)
            _termsWatch?.Dispose();
        _client.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Returns how many waiting candidates the leader in this process knows of, or -1 if there is no leader.
    /// </summary>
    internal int GetKnownWaiterCount(string election) =>
        _held.All.FirstOrDefault(s => s.Term.Election == election)?.KnownWaiterCount ?? -1;

    private LeaseCache GetCache(string election) =>
        _caches.GetOrAdd(election, static (_, clock) => new LeaseCache(clock), _clock);

    /// <summary>
    /// Returns the shared watch on the term records of all elections, and restarts it if it has failed.
    /// </summary>
    private WatchStream GetTermsWatch()
    {
        lock (_gate)
        {
            if (_termsWatch is null or { Error: not null })
                _termsWatch = new WatchStream(_client, EtcdKeys.Terms, 0, OnTermChanged, WakeAll);
            return _termsWatch;
        }
    }

    private void OnTermChanged(WatchEvent change)
    {
        if (_caches.TryGetValue(change.Key.Key[EtcdKeys.Terms.Length..], out var cache))
            cache.Update(change);
    }

    private void WakeAll()
    {
        foreach (var cache in _caches.Values)
            cache.WakeAll();
    }
}
