using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// The queues of all elections of a <see cref="LeaseKeeper"/>. Only the keeper's loop uses this class. Each queue is in
/// one of three states: it holds its lease, it waits for a retry time, or it waits for a holder's session to end.
/// Partitions never wait in that way, so that a node's sessions do not depend on the number of nodes.
/// </summary>
internal sealed class LeaseQueues(HeldLeases held, NotificationOutbox outbox, TimeProvider clock)
{
    /// <summary>
    /// Watching a lease holder costs one database session. Leases of holders beyond this limit are polled once per
    /// retry period.
    /// </summary>
    private const int MaxWatchedHolders = 8;

    private readonly HolderProbes _probes = new(clock);
    private readonly Dictionary<string, LeaseQueue> _all = new(StringComparer.Ordinal);
    private readonly Dictionary<LeaseQueue, long> _due = [];
    private readonly InterruptedWaits _interrupted = new(clock);

    public Dictionary<long, HashSet<LeaseQueue>> ByHolder { get; } = [];

    public int Count => _all.Count;

    public long NextDueAt => Math.Min(_probes.NextDueAt, _due.Count == 0 ? long.MaxValue : _due.Values.Min());

    /// <summary>Returns the queues that are due for an attempt to acquire their lease.</summary>
    public List<LeaseQueue> GetDue(int maxCount)
    {
        var now = clock.GetTimestamp();
        _probes.TakeDue().ForEach(queue => _due[queue] = 0);
        return [.. _due.Where(d => d.Value <= now).Take(maxCount).Select(d => d.Key)];
    }

    public void Join(WaitingCandidate waiter)
    {
        var candidacy = waiter.Candidacy;
        _interrupted.ApplyTo(candidacy);
        if (!_all.TryGetValue(candidacy.Election, out var queue))
            _all.Add(candidacy.Election, queue = new LeaseQueue(candidacy.Election, clock));
        // A new campaign by the same incarnation implies that it has abandoned its earlier term.
        if (queue.Lease?.Term.Candidate == candidacy.Id)
            _ = held.Release(queue.Lease, isReleasedByLeader: false);
        var ahead = queue.Waiters.Count(w =>
            Rank.Compare(w.Candidacy.Priority, w.Candidacy.Id, candidacy.Priority, candidacy.Id) <= 0);
        queue.Waiters.Insert(ahead, waiter);
        outbox.Add(candidacy, isWaiting: true);
        if (ahead == 0)
            Schedule(queue, 0);
    }

    public void Leave(WaitingCandidate waiter)
    {
        if (!_all.TryGetValue(waiter.Candidacy.Election, out var queue) || !queue.Waiters.Remove(waiter))
            return;
        outbox.Add(waiter.Candidacy, isWaiting: false);
        if (queue.Waiters.Count == 0 || queue.Holder == 0)
            Schedule(queue, 0);
    }

    /// <summary>
    /// Fails the first candidate in the queue with the error that prevented it from acquiring the lease.
    /// </summary>
    public void Fail(LeaseQueue queue, Exception reason)
    {
        queue.Waiters[0].TrySetException(reason);
        Leave(queue.Waiters[0]);
    }

    public void Grant(LeaseQueue queue, AcquireResult.Acquired acquired, long anchor)
    {
        OnAttempted(queue, holder: 0);
        var waiter = queue.Waiters[0];
        held.Add(
            queue.Lease =
                new HeldLease(queue.First, acquired.Token, anchor + queue.First.LeaseDuration.ToTicksOf(clock)));
        var grant = new Grant(queue.Lease.Term, anchor)
        {
            PreviousTermReleased = acquired.PreviousTermReleased,
            SinceSessionEnded = acquired.PreviousTermReleased == false && queue.HolderEndedAt is { } ended
                ? clock.GetElapsedTime(ended)
                : default,
            // With failover on disconnect, the previous leader may still be working.
            SinceLastRenewal = queue.First.FailoverOnDisconnect ? null : acquired.SinceLastRenewal,
        };
        queue.HolderEndedAt = null;
        if (!waiter.TrySetResult(grant))
            _ = held.Release(queue.Lease, isReleasedByLeader: true);
        Leave(waiter);
        outbox.Add(queue.Election);
    }

    public void ScheduleRetry(LeaseQueue queue, AcquireResult result)
    {
        var holder = (result as AcquireResult.Held)?.Holder ?? 0;
        OnAttempted(queue, holder);
        // There is no new term yet to signal the end of the session, so observers would show the lease for too long.
        if (result is AcquireResult.Unexpired unexpired && unexpired.Term != queue.AwaitedTerm)
            outbox.Add(queue.Election);
        Schedule(queue, queue.GetNextAttemptAt(result), holder);
        if (result is AcquireResult.Held)
            queue.HolderEndedAt = null;
        // A session cannot publish anything while it waits for the lease holder, so pending notifications are sent
        // first.
        if (queue.Holder != 0)
            outbox.MakeDueNow();
    }

    /// <summary>Records that this process no longer holds the lease.</summary>
    public void OnReleased(HeldLease lease)
    {
        _all[lease.Term.Election].Lease = null;
        RetryNow(lease.Term.Election);
        outbox.Add(lease.Term.Election);
        lease.SetReleased();
    }

    public void RetryNow(string election)
    {
        if (!_all.TryGetValue(election, out var queue))
            return;
        if (queue.Holder != 0)
            queue.HolderEndedAt = clock.GetTimestamp();
        queue.ResetBackoff();
        Schedule(queue, 0);
    }

    /// <summary>
    /// Schedules a retry after a session that the queue depends on was lost or could not be opened. The server may be
    /// down too.
    /// </summary>
    public void OnSessionLost(LeaseQueue queue)
    {
        queue.Waiters.ForEach(w => _interrupted.Record(w.Candidacy));
        Schedule(queue, queue.BackOff());
    }

    public void OnSessionLostForAll() => _all.Values.ToList().ForEach(OnSessionLost);

    /// <summary>
    /// Registers all waiters again, because a registration is valid only for the lifetime of the session that wrote it.
    /// </summary>
    public void RegisterWaitersAgain()
    {
        foreach (var waiter in _all.Values.SelectMany(l => l.Waiters))
            outbox.Add(waiter.Candidacy, isWaiting: true);
    }

    /// <summary>If a lease has left its holder without a notification, the holder's session may have ended.</summary>
    private void OnAttempted(LeaseQueue queue, long holder)
    {
        foreach (var other in _probes.TakeOthersIfChanged(queue, holder))
            RetryNow(other.Election);
    }

    /// <summary>
    /// Makes the queue wait for the holder's session to end if possible, or else until the given time.
    /// </summary>
    private void Schedule(LeaseQueue queue, long at, long holder = 0)
    {
        _due.Remove(queue);
        _probes.Remove(queue);
        if (ByHolder.TryGetValue(queue.Holder, out var others) && others.Remove(queue) && others.Count == 0)
            ByHolder.Remove(queue.Holder);
        queue.Holder = 0;
        if (queue.Lease is not null)
            return;
        if (queue.Waiters.Count == 0)
            _all.Remove(queue.Election);
        else if (holder != 0 && PartitionElections.IsPartitioned(queue.Election))
            _due[queue] = _probes.Add(queue, holder);
        else if (holder != 0 &&
            (ByHolder.ContainsKey(holder) || (ByHolder.Count < MaxWatchedHolders && ByHolder.TryAdd(holder, []))))
            ByHolder[queue.Holder = holder].Add(queue);
        else
            _due[queue] = at;
    }
}
