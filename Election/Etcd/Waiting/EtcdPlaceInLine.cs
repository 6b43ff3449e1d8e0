using System.Diagnostics.CodeAnalysis;
using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// How a follower waits on etcd: a key with a lease in the line, a watch on the key before it, and nothing else.
/// Whoever is first in the line makes way for better ones behind it, and then takes the term.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "LeaveAsync ends its watch, and is always called.")]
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

    /// <summary>Once it is granted.</summary>
    public HeldSeat? Seat { get; private set; }

    /// <summary>A waiter keeps its own lease less than twice a lease.</summary>
    private long KeepAt => _keptAt + (candidacy.LeaseDuration * 0.6).ToTicksOf(clock);

    public async ValueTask EnterAsync(CancellationToken cancellationToken)
    {
        cache.Listen(Wake);
        (_lease, _keptAt) = await calls.GrantAsync(candidacy.LeaseDuration, cancellationToken);
        _key = EtcdKeys.Place(candidacy.Election, _lease);
    }

    /// <summary>The server is asked for the line only when what was waited for has come.</summary>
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

    /// <summary>Takes the key, and a term that it holds by mistake, out of the way of others; what cannot be reached ends with the lease.</summary>
    public async ValueTask LeaveAsync(WaitEnd end)
    {
        cache.StopListening(Wake);
        _before?.Dispose();
        if (end == WaitEnd.Granted || _lease == 0)
            return;
        try
        {
            // It may have been named in this very moment, or have taken a term without hearing of it.
            var look = SeatLook.Of(await calls.DoAsync(Txn.Of(SeatLook.Operations(candidacy.Election, first: 1)), CancellationToken.None, RequestBound.Leaving));
            if (IsOwn(look))
                await calls.DoAsync(look.Term!.ToWhoeverAsks(candidacy.Election), CancellationToken.None, RequestBound.Leaving);
            await calls.RevokeAsync(_lease);
        }
        catch (StoreUnavailableException)
        {
            // The server is away: nobody keeps the lease any more.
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
        // The lease's id is in the name: a key that is there already was put by a request whose answer was lost.
        var join = new Txn().IfCreated(_key, 0)
            .Then([Txn.Put(_key, Place.ValueOf(candidacy), _lease), .. SeatLook.Operations(candidacy.Election)])
            .Else([Txn.Get(_key), .. SeatLook.Operations(candidacy.Election)]);
        var look = Hear(SeatLook.Of(await calls.DoAsync(join, cancellationToken, _bound), 1));
        // Left by this very incarnation, which has given up the attempts that put them there.
        var orphans = look.Line.Where(p => p.Candidate == candidacy.Id && p.Key != _key).ToList();
        if (orphans.Count == 0)
            return look;
        await calls.DoAsync(Txn.Of(orphans.Select(o => Txn.Delete(o.Key))), cancellationToken, _bound);
        return await ReadAsync(cancellationToken);
    }

    /// <summary>Looks at the seat and keeps the own lease: trust in a term is counted from then on.</summary>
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
    /// Whether the leader before has named this candidate as it gave its place back: there is nothing to be written any more. No
    /// message of it proves that, because a member that is stuck tells late; the look does, beside which the own lease was kept.
    /// </summary>
    /// <returns>
    /// False also for a term that must not be: its token is not above what this candidate has seen, or a term that the server lost may
    /// still be trusted in. Another one is taken then, as if nobody had been named.
    /// </returns>
    private bool IsNamed(SeatLook look) =>
        IsOwn(look) && look.First?.Key == _key && look.Term!.Token > candidacy.HighestTokenOfOthers && _first.LostUntil(look.Term) is null;

    private bool IsOwn(SeatLook look) =>
        look.Term is { Released: false } term && term.Key == _key && term.Created == _created && term.Holder == candidacy.Id;

    private async ValueTask<SeatLook> GoBehindAsync(SeatLook look, CancellationToken cancellationToken)
    {
        // In two steps, because one cannot delete a key and put it. A term that it was named for and does not want would keep the next one waiting.
        var leave = IsOwn(look) ? look.Term!.ToWhoeverAsks(candidacy.Election) : new Txn().IfCreated(_key, _created).Then(Txn.Delete(_key));
        await calls.DoAsync(leave, cancellationToken, _bound);
        return await JoinAsync(cancellationToken);
    }

    /// <summary>Takes the term. Not only the new leader's first write but its mere grant ends the writes of the terms before it.</summary>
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
        // It may have been done by a request whose answer was lost.
        return answer.Content.Succeeded || (answer.KeyOf(0).Value == term.ToString() && answer.KeyOf(1).Created == _created)
            ? new HeldSeat(calls, clock, candidacy, term, _keptAt, look, givenBack: look.Term is { Released: true } ? true : null)
            : null;
    }

    private StoreUnavailableException LeaseLost() =>
        calls.Error("no longer has this candidate's lease, which expired or was revoked; campaigning again");
}
