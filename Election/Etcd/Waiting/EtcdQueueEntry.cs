using System.Diagnostics.CodeAnalysis;
using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// A follower's entry in the etcd queue, which consists of a key with a lease and a watch on the preceding key. At the
/// head of the queue, it yields to higher-priority candidates and then acquires the term.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "LeaveAsync disposes the watch and is always called.")]
internal sealed class EtcdQueueEntry(EtcdClient client, TimeProvider clock, LeaseCache cache, Candidacy candidacy)
    : IQueueEntry
{
    private readonly TimeSpan _timeout = RequestTimeout.ForLease(candidacy.LeaseDuration);
    private readonly QueueHead _head = new(client, clock, candidacy);
    private long _leaseId;
    private string _key = string.Empty;
    private long _created;
    private long _renewedAt;
    private long? _blockedUntil;
    private Predecessor? _predecessor;
    private LeaseSnapshot? _snapshot;
    private bool _isDesignated;

    public WakeSignal Wake { get; } = new(clock, candidacy.LeaseDuration / 10);

    /// <summary>The acquired lease, or null until it is granted.</summary>
    public HeldLease? Held { get; private set; }

    /// <summary>When the next keep-alive is due. A waiting candidate sends fewer than two per lease duration.</summary>
    private long RenewAt => _renewedAt + (candidacy.LeaseDuration * 0.6).ToTicksOf(clock);

    public async ValueTask EnterAsync(CancellationToken cancellationToken)
    {
        cache.Listen(Wake);
        (_leaseId, _renewedAt) = await client.GrantAsync(candidacy.LeaseDuration, cancellationToken);
        _key = EtcdKeys.QueueEntry(candidacy.Election, _leaseId);
    }

    /// <summary>
    /// Checks whether the lease can be acquired. It only rereads the queue once the preceding candidate's key is gone
    /// or a required wait has ended.
    /// </summary>
    public async ValueTask<AcquireWindow> GetAcquireWindowAsync(CancellationToken cancellationToken)
    {
        if (_snapshot is null)
        {
            var joined = await JoinAsync(cancellationToken);
            return await EvaluateAsync(joined, cancellationToken);
        }

        if (clock.GetTimestamp() >= RenewAt)
        {
            var keptAliveAt = await client.KeepAliveAsync(_leaseId, _timeout, cancellationToken);
            _renewedAt = keptAliveAt ?? throw CreateLeaseLostError();
        }

        if (_predecessor is { } predecessor)
        {
            if (!predecessor.IsGone && predecessor.IsWatched)
                return AcquireWindow.NotYet(RenewAt);

            predecessor.Dispose();
            _predecessor = null;
            if (!predecessor.IsGone)
                return WaitUntil(clock.After(candidacy.RetryPeriod));
        }

        if (clock.GetTimestamp() < _blockedUntil)
            return WaitUntil(_blockedUntil.Value);

        var snapshot = await ReadAsync(cancellationToken);
        return await EvaluateAsync(snapshot, cancellationToken);
    }

    public async ValueTask<Grant?> TryAcquireAsync(CancellationToken cancellationToken)
    {
        var snapshot = _snapshot!;
        Held = _isDesignated
            ? new HeldLease(client, clock, candidacy, snapshot.Term!, _renewedAt, snapshot, previousTermReleased: true)
            : await WriteTermAsync(snapshot, cancellationToken);
        return Held?.Grant;
    }

    /// <summary>
    /// Removes this candidate's key from the queue and releases any term that the candidate holds unintentionally. If
    /// the server is unreachable, the key expires with its lease.
    /// </summary>
    public async ValueTask LeaveAsync(WaitOutcome outcome)
    {
        cache.StopListening(Wake);
        _predecessor?.Dispose();
        if (outcome == WaitOutcome.Granted || _leaseId == 0)
            return;

        try
        {
            // The candidate may have just been designated as successor, or have acquired a term whose response was
            // lost.
            var read = Txn.Of(LeaseSnapshot.Operations(candidacy.Election, limit: 1));
            var response = await client.ExecuteAsync(read, CancellationToken.None, RequestTimeout.Cleanup);
            var snapshot = LeaseSnapshot.Of(response);
            if (OwnsTerm(snapshot))
            {
                var release = snapshot.Term!.CreateRelease(candidacy.Election);
                await client.ExecuteAsync(release, CancellationToken.None, RequestTimeout.Cleanup);
            }

            await client.RevokeAsync(_leaseId);
        }
        catch (StoreUnavailableException)
        {
            // The server is unavailable. The lease is no longer renewed, so it will expire.
        }
    }

    private async ValueTask<AcquireWindow> EvaluateAsync(LeaseSnapshot snapshot, CancellationToken cancellationToken)
    {
        _snapshot = snapshot;
        _isDesignated = IsDesignated(snapshot);
        if (_isDesignated)
            return AcquireWindow.Now;

        if (snapshot.Queue.LastOrDefault(p => p.Created < _created) is { } predecessor)
        {
            _predecessor = new Predecessor(client, cache, predecessor, snapshot.Revision, Wake);
            return AcquireWindow.NotYet(RenewAt);
        }

        if (_head.ShouldYield(snapshot))
        {
            var requeued = await RequeueAsync(snapshot, cancellationToken);
            return await EvaluateAsync(requeued, cancellationToken);
        }

        _blockedUntil = await _head.BlockedUntilAsync(snapshot, _timeout, cancellationToken);
        return _blockedUntil is { } until ? WaitUntil(until) : AcquireWindow.Now;
    }

    private AcquireWindow WaitUntil(long until) => AcquireWindow.NotYet(Math.Min(until, RenewAt));

    private async ValueTask<LeaseSnapshot> JoinAsync(CancellationToken cancellationToken)
    {
        // The queue key contains the lease ID, so if it exists, it was written by an earlier request whose response was
        // lost.
        var join = new Txn().IfCreated(_key, 0)
            .Then(
            [
                Txn.Put(_key, QueueRecord.ValueOf(candidacy), _leaseId),
                .. LeaseSnapshot.Operations(candidacy.Election),
            ])
            .Else([Txn.Get(_key), .. LeaseSnapshot.Operations(candidacy.Election)]);
        var response = await client.ExecuteAsync(join, cancellationToken, _timeout);
        var snapshot = Observe(LeaseSnapshot.Of(response, 1));
        // Other queue keys of this incarnation are left over from acquire attempts that it has abandoned.
        var orphans = snapshot.Queue.Where(p => p.Candidate == candidacy.Id && p.Key != _key).ToList();
        if (orphans.Count == 0)
            return snapshot;

        await client.ExecuteAsync(Txn.Of(orphans.Select(o => Txn.Delete(o.Key))), cancellationToken, _timeout);
        return await ReadAsync(cancellationToken);
    }

    /// <summary>
    /// Reads the election state and renews this queue entry's etcd lease. A term's trust window starts at this renewal.
    /// </summary>
    private async ValueTask<LeaseSnapshot> ReadAsync(CancellationToken cancellationToken)
    {
        var (response, renewedAt) = await client.ExecuteAndKeepAliveAsync(
            Txn.Of(LeaseSnapshot.Operations(candidacy.Election)), _leaseId, _timeout, cancellationToken);
        _renewedAt = renewedAt ?? throw CreateLeaseLostError();
        return Observe(LeaseSnapshot.Of(response));
    }

    private LeaseSnapshot Observe(LeaseSnapshot snapshot)
    {
        cache.Update(snapshot);
        candidacy.Saw(cache.Latest.Sighting);
        _created = snapshot.Queue.FirstOrDefault(p => p.Key == _key)?.Created ?? throw CreateLeaseLostError();
        return snapshot;
    }

    /// <summary>
    /// Returns whether the previous leader designated this candidate as its successor, in which case nothing needs to
    /// be written. A watch event does not prove the designation, because a stalled etcd member delivers events late. A
    /// read together with a renewal of this queue entry's lease does.
    /// </summary>
    /// <returns>
    /// False also if the handed-over term is unsafe: its fencing token is not above all tokens that this candidate has
    /// seen, or a term that the server lost may still be in its trust window. The candidate then acquires a new term,
    /// as if it had not been designated.
    /// </returns>
    private bool IsDesignated(LeaseSnapshot snapshot)
    {
        if (!OwnsTerm(snapshot) || snapshot.First?.Key != _key)
            return false;

        var term = snapshot.Term!;
        return term.Token > candidacy.HighestTokenOfOthers && _head.LostUntil(term) is null;
    }

    private bool OwnsTerm(LeaseSnapshot snapshot)
    {
        var term = snapshot.Term;
        if (term is null || term.Released)
            return false;

        var isOfThisEntry = term.Key == _key && term.Created == _created;
        return isOfThisEntry && term.Holder == candidacy.Id;
    }

    private async ValueTask<LeaseSnapshot> RequeueAsync(LeaseSnapshot snapshot, CancellationToken cancellationToken)
    {
        // Moving to the back of the queue takes two transactions, because one cannot both delete and put a key. A term
        // that was handed to this candidate is released, because it would block the next candidate.
        var leave = OwnsTerm(snapshot)
            ? snapshot.Term!.CreateRelease(candidacy.Election)
            : new Txn().IfCreated(_key, _created).Then(Txn.Delete(_key));
        await client.ExecuteAsync(leave, cancellationToken, _timeout);
        return await JoinAsync(cancellationToken);
    }

    /// <summary>
    /// Acquires the term. It also writes the ledger's fence key, so earlier terms are fenced off by the grant itself
    /// rather than by the new leader's first write.
    /// </summary>
    private async ValueTask<HeldLease?> WriteTermAsync(LeaseSnapshot snapshot, CancellationToken cancellationToken)
    {
        var token = FencingToken.Next(
            snapshot.First!.TokenAfter(snapshot.Term) - 1, candidacy.HighestToken, client.Time.Microseconds);
        var term = new TermRecord(
            token, candidacy.Id, candidacy.Address, client.Time.Now, _key, _created, _leaseId,
            EtcdLease.ToSeconds(candidacy.LeaseDuration), snapshot.Term?.FirstToken ?? token, Released: false);
        var termKey = EtcdKeys.Term(candidacy.Election);
        var acquire = new Txn().IfCreated(_key, _created).IfModified(termKey, snapshot.TermModified)
            .Then(
                Txn.Put(termKey, term.ToString()),
                Txn.Put(EtcdKeys.Fence(candidacy.Election), new Fence(token, candidacy.Id).ToString()))
            .Else(Txn.Get(termKey), Txn.Get(_key));
        var response = await client.ExecuteAsync(acquire, cancellationToken, _timeout);
        if (!response.Content.Succeeded)
        {
            // An earlier request, whose response was lost, may already have written the term.
            var wasWritten = response.KeyOf(0).Value == term.ToString() && response.KeyOf(1).Created == _created;
            if (!wasWritten)
                return null;
        }

        bool? previousTermReleased = snapshot.Term is { Released: true } ? true : null;
        return new HeldLease(client, clock, candidacy, term, _renewedAt, snapshot, previousTermReleased);
    }

    private StoreUnavailableException CreateLeaseLostError() =>
        client.CreateError("no longer has this candidate's lease, which expired or was revoked; campaigning again");
}
