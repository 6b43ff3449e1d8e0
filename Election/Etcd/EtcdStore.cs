using System.Collections.Concurrent;
using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// Elections in etcd 3.4 or later: the seat is the key that was created first under <c>&lt;election&gt;/</c>, with a lease of its holder.
/// <c>etcdctl elect &lt;election&gt;</c> takes part in the same line.
/// </summary>
/// <remarks>
/// Leases are whole seconds: the lease duration is rounded up to them. A resigning leader is followed within
/// milliseconds by the next in line, a killed one at most its lease and a second later. An idle follower sends three
/// requests a lease at most. A store has one watch open for all its elections, and each candidate one of its own. Requests
/// are bounded by a third of the lease, those without a lease by 5 s. What holds over a wiped server stands in
/// <see cref="Candidacy.KnownTerms"/> and <see cref="FencingToken"/>.
/// </remarks>
public sealed partial class EtcdStore : IElectionStore, IStoreCapabilities
{
    private readonly TimeProvider _clock;
    private readonly EtcdCalls _calls;
    private readonly Observations _observations;
    private readonly ConcurrentDictionary<string, SeatCache> _caches = new();
    private readonly HeldTerms<HeldSeat> _held = new();
    private readonly Lock _gate = new();
    private WatchStream? _terms;

    /// <summary>Elections in an etcd; nothing is asked of it before the first call.</summary>
    public EtcdStore(EtcdOptions options)
        : this(options, BootClock.Instance)
    {
    }

    /// <summary>Elections in an etcd; nothing is asked of it before the first call.</summary>
    /// <param name="options">Where it is.</param>
    /// <param name="clock">Must go on while the host is suspended.</param>
    /// <exception cref="ArgumentException">No endpoint is named, or the certificates cannot be read.</exception>
    public EtcdStore(EtcdOptions options, TimeProvider clock)
        : this(options, clock, null)
    {
    }

    /// <summary>Over connections of the caller's.</summary>
    internal EtcdStore(EtcdOptions options, TimeProvider clock, Func<int, EtcdConnection>? connect)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(clock);
        if (options.Endpoints.Count == 0)
            throw new ArgumentException($"No endpoint is named; allowed: {EtcdOptions.Allowed}", nameof(options));
        _clock = clock;
        _calls = new EtcdCalls(options, clock, connect);
        _observations = new Observations(Kind, seat => new EtcdSeatWatch(_calls, clock, CacheOf(seat.Election), Terms, seat));
    }

    /// <inheritdoc/>
    public string Kind => "etcd";

    StoreCapabilities IStoreCapabilities.Capabilities =>
        field ??= new() { Clock = _clock };

    /// <inheritdoc/>
    public string Promise =>
        "one leader at a time while etcd loses no data and nobody ends a leader's lease by hand; stale writes are refused in any case";

    /// <inheritdoc/>
    public async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(candidacy);
        // A term that ended in silence was neither renewed to its loss nor released: nothing else ends its watch.
        _held.RemoveAny(candidacy.Election, candidacy.Id)?.Dispose();
        var place = new EtcdPlaceInLine(_calls, _clock, CacheOf(candidacy.Election), candidacy);
        var grant = await LeaseWaiter.AcquireAsync(place, _clock, cancellationToken);
        _held.Add(grant.Term, place.Seat!)?.Dispose();
        return grant;
    }

    /// <inheritdoc/>
    public async ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        if (_held.Of(term) is not { } seat)
            return RenewAnswer.Lost;
        var answer = await seat.RenewAsync(leaseDuration, cancellationToken);
        if (answer == RenewAnswer.Lost && _held.Remove(term) is not null)
            _ = seat.AbandonAsync();
        return answer;
    }

    /// <inheritdoc/>
    public async ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        if (_held.Remove(term) is { } seat)
        {
            await seat.ReleaseAsync(cancellationToken);
            return;
        }

        // The term of another process, which has ended: as its holder would have given it back.
        var look = await _calls.DoAsync(Txn.Of(Txn.Get(EtcdKeys.Term(term.Election))), cancellationToken);
        if (TermRecord.Parse(look.KeyOf(0).Value) is { Released: false } record && record.Holder == term.Candidate && record.Token == term.Token)
            await _calls.GiveBackAsync(term.Election, record, naming: null, cancellationToken);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        _observations.ObserveAsync(election, cancellationToken);

    /// <summary>Closes the connections to the server; seats that are still held end with their leases.</summary>
    public ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        foreach (var seat in _held.All)
            seat.Dispose();
        lock (_gate)
            _terms?.Dispose();
        _calls.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>How many a leader of this process knows behind it; -1 where nobody leads.</summary>
    internal int KnownBehind(string election) => _held.All.FirstOrDefault(s => s.Term.Election == election)?.KnownBehind ?? -1;

    private SeatCache CacheOf(string election) => _caches.GetOrAdd(election, static (_, clock) => new SeatCache(clock), _clock);

    /// <summary>The one watch of this process for the terms of all its elections.</summary>
    private WatchStream Terms()
    {
        lock (_gate)
        {
            if (_terms is null or { Trouble: not null })
                _terms = new WatchStream(_calls, EtcdKeys.Terms, 0, Hear, WakeAll);
            return _terms;
        }
    }

    private void Hear(WatchEvent told)
    {
        if (_caches.TryGetValue(told.Key.Key[EtcdKeys.Terms.Length..], out var news))
            news.Hear(told);
    }

    private void WakeAll()
    {
        foreach (var news in _caches.Values)
            news.WakeAll();
    }
}
