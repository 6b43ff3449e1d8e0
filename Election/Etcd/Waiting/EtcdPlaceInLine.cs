using System.Diagnostics.CodeAnalysis;
using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// A follower's entry in the etcd queue, which consists of a key with a lease and a watch on the preceding key. At the
/// head of the queue, it yields to higher-priority candidates and then acquires the term.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "LeaveAsync disposes the watch and is always called.")]
internal sealed class EtcdPlaceInLine(EtcdCalls calls, TimeProvider clock, SeatCache cache, Candidacy candidacy) : IPlaceInLine
{
    private readonly TimeSpan _bound = RequestBound.Of(candidacy.LeaseDuration);
    private readonly FirstInLine _first = new(calls, clock, candidacy);
    private long _lease;
    private string _key = string.Empty;
    private long _created;
    private long _keptAt;
    private long? _blockedUntil;
    private Predecessor? _before;
    private SeatLook? _look;
    private bool _isNamed;

    public Wake Wake { get; } = new(clock, candidacy.LeaseDuration / 10);

    /// <summary>The acquired lease, or null until it is granted.</summary>
    public HeldSeat? Seat { get; private set; }

    /// <summary>When the next keep-alive is due. A waiting candidate sends fewer than two per lease duration.</summary>
    private long KeepAt => _keptAt + (candidacy.LeaseDuration * 0.6).ToTicksOf(clock);

    public async ValueTask EnterAsync(CancellationToken cancellationToken)
    {
        cache.Listen(Wake);
        (_lease, _keptAt) = await calls.GrantAsync(candidacy.LeaseDuration, cancellationToken);
        _key = EtcdKeys.Place(candidacy.Election, _lease);
    }

    /// <summary>
    /// Checks whether the lease can be acquired. It only rereads the queue once the awaited event has occurred.
    /// </summary>
    public async ValueTask<Prospect> LookAsync(CancellationToken cancellationToken)
    {
        if (_look is null)
            return await ProspectAsync(await JoinAsync(cancellationToken), cancellationToken);
        if (clock.GetTimestamp() >= KeepAt)
            _keptAt = await calls.KeepAliveAsync(_lease, _bound, cancellationToken) ?? throw LeaseLost();
        if (_before is { } before)
        {
            if (!before.IsGone && before.IsWatched)
                return Prospect.NotYet(KeepAt);
            before.Dispose();
            _before = null;
            if (!before.IsGone)
                return WaitUntil(clock.After(candidacy.RetryPeriod));
        }

        return _blockedUntil is { } until && clock.GetTimestamp() < until
            ? WaitUntil(until)
            : await ProspectAsync(await ReadAsync(cancellationToken), cancellationToken);
    }

    public async ValueTask<Grant?> TakeAsync(CancellationToken cancellationToken)
    {
        Seat = _isNamed
            ? new HeldSeat(calls, clock, candidacy, _look!.Term!, _keptAt, _look, givenBack: true)
            : await WriteTermAsync(_look!, cancellationToken);
        return Seat?.Grant;
    }

    /// <summary>
    /// Removes the key and releases any term that it holds unintentionally. If the server is unreachable, the key
    /// expires with its lease.
    /// </summary>
    public async ValueTask LeaveAsync(WaitEnd end)
    {
        cache.StopListening(Wake);
        _before?.Dispose();
        if (end == WaitEnd.Granted || _lease == 0)
            return;
        try
        {
            // The candidate may have just been designated as successor, or have acquired a term whose response was
            // lost.
            var look = SeatLook.Of(await calls.DoAsync(Txn.Of(SeatLook.Operations(candidacy.Election, first: 1)), CancellationToken.None, RequestBound.Leaving));
            if (IsOwn(look))
                await calls.DoAsync(look.Term!.ToWhoeverAsks(candidacy.Election), CancellationToken.None, RequestBound.Leaving);
            await calls.RevokeAsync(_lease);
        }
        catch (StoreUnavailableException)
        {
            // The server is unavailable. The lease is no longer renewed, so it will expire.
        }
    }

    private async ValueTask<Prospect> ProspectAsync(SeatLook look, CancellationToken cancellationToken)
    {
        (_look, _isNamed) = (look, IsNamed(look));
        if (_isNamed)
            return Prospect.Now;
        if (look.Line.LastOrDefault(p => p.Created < _created) is { } before)
        {
            _before = new Predecessor(calls, cache, before, look.Revision, Wake);
            return Prospect.NotYet(KeepAt);
        }

        if (_first.MakesWay(look))
            return await ProspectAsync(await GoBehindAsync(look, cancellationToken), cancellationToken);
        _blockedUntil = await _first.BlockedUntilAsync(look, _bound, cancellationToken);
        return _blockedUntil is { } until ? WaitUntil(until) : Prospect.Now;
    }

    private Prospect WaitUntil(long until) => Prospect.NotYet(Math.Min(until, KeepAt));

    private async ValueTask<SeatLook> JoinAsync(CancellationToken cancellationToken)
    {
        // The key contains the lease ID, so an existing key was written by a request whose response was lost.
        var join = new Txn().IfCreated(_key, 0)
            .Then([Txn.Put(_key, Place.ValueOf(candidacy), _lease), .. SeatLook.Operations(candidacy.Election)])
            .Else([Txn.Get(_key), .. SeatLook.Operations(candidacy.Election)]);
        var look = Hear(SeatLook.Of(await calls.DoAsync(join, cancellationToken, _bound), 1));
        // These keys are left over from attempts that this same incarnation has abandoned.
        var orphans = look.Line.Where(p => p.Candidate == candidacy.Id && p.Key != _key).ToList();
        if (orphans.Count == 0)
            return look;
        await calls.DoAsync(Txn.Of(orphans.Select(o => Txn.Delete(o.Key))), cancellationToken, _bound);
        return await ReadAsync(cancellationToken);
    }

    /// <summary>
    /// Reads the election state and renews this entry's lease. A term's trust window starts at this renewal.
    /// </summary>
    private async ValueTask<SeatLook> ReadAsync(CancellationToken cancellationToken)
    {
        var (answer, keptAt) = await calls.DoAndKeepAsync(Txn.Of(SeatLook.Operations(candidacy.Election)), _lease, _bound, cancellationToken);
        _keptAt = keptAt ?? throw LeaseLost();
        return Hear(SeatLook.Of(answer));
    }

    private SeatLook Hear(SeatLook look)
    {
        cache.Hear(look);
        candidacy.Saw(cache.Newest.Sighting);
        _created = look.Line.FirstOrDefault(p => p.Key == _key)?.Created ?? throw LeaseLost();
        return look;
    }

    /// <summary>
    /// Returns whether the previous leader designated this candidate as its successor, in which case nothing needs to
    /// be written. A watch event does not prove this, because a stalled member delivers events late. A read together
    /// with a renewal of this entry's lease does.
    /// </summary>
    /// <returns>
    /// False also if the term is unsafe: its token is not above all that this candidate has seen, or a term that the
    /// server lost may still be in its trust window. The candidate then acquires a new term, as if it had not been
    /// designated.
    /// </returns>
    private bool IsNamed(SeatLook look) =>
        IsOwn(look) && look.First?.Key == _key && look.Term!.Token > candidacy.HighestTokenOfOthers && _first.LostUntil(look.Term) is null;

    private bool IsOwn(SeatLook look) =>
        look.Term is { Released: false } term && term.Key == _key && term.Created == _created && term.Holder == candidacy.Id;

    private async ValueTask<SeatLook> GoBehindAsync(SeatLook look, CancellationToken cancellationToken)
    {
        // This takes two transactions, because one cannot both delete and put a key. A term that was handed to this
        // candidate is released, because it would block the next one.
        var leave = IsOwn(look) ? look.Term!.ToWhoeverAsks(candidacy.Election) : new Txn().IfCreated(_key, _created).Then(Txn.Delete(_key));
        await calls.DoAsync(leave, cancellationToken, _bound);
        return await JoinAsync(cancellationToken);
    }

    /// <summary>
    /// Acquires the term. It also writes the fence, so earlier terms are fenced off by the grant itself rather than by
    /// the new leader's first write.
    /// </summary>
    private async ValueTask<HeldSeat?> WriteTermAsync(SeatLook look, CancellationToken cancellationToken)
    {
        var token = FencingToken.Next(look.First!.TokenAfter(look.Term) - 1, candidacy.HighestToken, calls.Time.Microseconds);
        var term = new TermRecord(
            token, candidacy.Id, candidacy.Address, calls.Time.Now, _key, _created, _lease,
            EtcdLease.SecondsOf(candidacy.LeaseDuration), look.Term?.First ?? token, Released: false);
        var termKey = EtcdKeys.Term(candidacy.Election);
        var take = new Txn().IfCreated(_key, _created).IfModified(termKey, look.TermModified)
            .Then(Txn.Put(termKey, term.ToString()), Txn.Put(EtcdKeys.Fence(candidacy.Election), new Fence(token, candidacy.Id).ToString()))
            .Else(Txn.Get(termKey), Txn.Get(_key));
        var answer = await calls.DoAsync(take, cancellationToken, _bound);
        // An earlier request, whose response was lost, may already have written the term.
        return answer.Content.Succeeded || (answer.KeyOf(0).Value == term.ToString() && answer.KeyOf(1).Created == _created)
            ? new HeldSeat(calls, clock, candidacy, term, _keptAt, look, givenBack: look.Term is { Released: true } ? true : null)
            : null;
    }

    private StoreUnavailableException LeaseLost() =>
        calls.Error("no longer has this candidate's lease, which expired or was revoked; campaigning again");
}
