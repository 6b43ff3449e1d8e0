using AspireElection.Timing;

namespace AspireElection.Stores.Records;

/// <summary>
/// A candidate's wait for the lease record. It polls by its position in the queue, which it joins only if it has to
/// wait, and joins again if another node has removed it.
/// </summary>
internal sealed class RecordQueueEntry(RecordLease lease, RecordClient client, Candidacy candidacy) : IQueueEntry
{
    /// <summary>
    /// Candidates behind this position wait no longer than the one at it, so that the entries of crashed nodes delay a
    /// failover only briefly.
    /// </summary>
    private const int MaxPosition = 3;

    private readonly PollSchedule _schedule = lease.UseScheduleOf(candidacy);
    private readonly QueuedCandidate _self = new(candidacy.Id.NodeId, candidacy.Id.Incarnation, candidacy.Priority);
    private LeaseState? _seen;
    private Task? _lastWrite;
    private string? _requestedStamp;
    private long _retryAt = long.MinValue;

    public WakeSignal Wake { get; } = new(client.Clock, TimeSpan.FromSeconds(1));

    private TimeProvider Clock => client.Clock;

    private TimeSpan Timeout => client.TimeoutFor(_schedule.LeaseDuration);

    private TimeSpan PollPeriod => _schedule.PeriodAt(
        lease.Latest.Lease.AheadOf(_self).Count(), lease.IsPartition ? client.WaitingPartitions : 0);

    public async ValueTask EnterAsync(CancellationToken cancellationToken)
    {
        lease.AddListener(Wake);
        client.AddWaitingPartitions(lease.IsPartition ? 1 : 0);
        await ReadAsync().AbandonOn(cancellationToken);

        async Task<LeaseState> ReadAsync()
        {
            await client.SynchronizeTimeAsync();
            return await lease.ReadAsync(Timeout);
        }
    }

    public async ValueTask<AcquireWindow> GetAcquireWindowAsync(CancellationToken cancellationToken)
    {
        await lease.PollAsync(PollPeriod, cancellationToken);
        var window = Evaluate();
        if (window.DueAt(Clock) <= Clock.GetTimestamp() || !_seen!.Lease.Admits(_self))
            return window;

        await WriteAsync(lease.AddWaiterAsync(_self, cancellationToken), cancellationToken);
        return Evaluate();
    }

    public async ValueTask<Grant?> TryAcquireAsync(CancellationToken cancellationToken)
    {
        // The trust window starts after the wait for a turn.
        using var turn = await lease.EnterWriteQueueAsync(_seen!, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        var seen = _seen!;
        var anchor = Clock.GetTimestamp();
        var previous = seen.Lease.Term;
        var token = FencingToken.Next(seen.HighestToken, candidacy.HighestToken, client.Time.Microseconds);
        var term = new StoredTerm(
            token,
            previous?.FirstToken ?? token,
            _self.NodeId,
            _self.Incarnation,
            UntrustedText.Line(candidacy.Address),
            client.Time.Now,
            candidacy.LeaseDuration.TotalMilliseconds,
            client.CreateId());
        _requestedStamp = term.Stamp;
        var content = new LeaseContent(term, GetRemainingQueue(seen.Lease));
        if (await WriteAsync(lease.TryReplaceAsync(seen, content, Timeout), cancellationToken))
        {
            // A delayed write also succeeds if the store has granted another term and lost it again. The candidate then
            // waits for that term to expire, and acquires a higher token.
            var mayOverlap = candidacy.LostUntil(Clock, content.Remembers) > Clock.GetTimestamp();
            if (mayOverlap || candidacy.HighestTokenOfOthers > token)
                return null;

            return new Grant(new Term(candidacy.Election, candidacy.Id, token), anchor)
            {
                PreviousTermReleased = previous is null || previous.IsHeldBy(candidacy.Id) ? null : previous.Released,
            };
        }

        // A server that keeps reporting conflicts for an unchanged record must not be called in a tight loop.
        if (lease.Latest.View.Version == seen.View.Version)
            _retryAt = Clock.After(_schedule.PeriodAt(0));

        return null;
    }

    public async ValueTask LeaveAsync(WaitOutcome outcome)
    {
        lease.RemoveListener(Wake);
        client.AddWaitingPartitions(lease.IsPartition ? -1 : 0);
        // After a failure the store is probably unavailable, and the candidate usually campaigns again.
        if (outcome != WaitOutcome.Canceled)
            return;

        var mayBeRecorded = _lastWrite is not null || _seen?.Lease.Queue.Contains(_self) == true;
        if (mayBeRecorded)
            await WithdrawAsync().CompletesWithinAsync(RequestTimeout.Cleanup, Clock);
    }

    private AcquireWindow Evaluate()
    {
        var state = lease.Latest;
        _seen = state;
        candidacy.Saw(state.ToSighting(Clock));
        var lostUntil = Math.Max(candidacy.LostUntil(Clock, state.Lease.Remembers), state.LostUntil(candidacy.Id));
        var window = new AcquireWindow(_retryAt, lostUntil, RecheckAt: lease.NextPollAt(PollPeriod));
        if (HasPrecedence(state.Lease))
            return window;

        var reservation = state.Lease.Term?.Successor is null ? TimeSpan.Zero : _schedule.Reservation;
        return window with
        {
            FreeAt = Math.Max(_retryAt, state.FreeAt(Clock) + reservation.ToTicksOf(Clock)),
            Ahead = Math.Min(state.Lease.AheadOf(_self).Count(), MaxPosition),
            Slot = _schedule.Slot,
        };
    }

    /// <summary>
    /// Whether the lease is reserved for this candidate, or is already held by it because a response was lost.
    /// </summary>
    private bool HasPrecedence(LeaseContent content)
    {
        var term = content.Term;
        if (term is null)
            return false;

        return term.IsHeldBy(candidacy.Id) || term.Successor?.Id == candidacy.Id;
    }

    /// <summary>
    /// Removes this candidate from the queue, along with those that let their turn pass and have probably crashed.
    /// </summary>
    private QueuedCandidate[] GetRemainingQueue(LeaseContent content)
    {
        var missed = HasPrecedence(content) ? [] : content.AheadOf(_self).Take(MaxPosition).ToList();
        return
        [
            .. content.Queue.Except(missed)
                .Where(waiter => waiter.Id != candidacy.Id && waiter.Id != content.Term?.Successor?.Id),
        ];
    }

    private Task<bool> WriteAsync(Task<bool> write, CancellationToken cancellationToken)
    {
        _lastWrite = write;
        return write.AbandonOn(cancellationToken);
    }

    /// <summary>Undoes this campaign's writes, including one that was in flight when it was canceled.</summary>
    private async Task WithdrawAsync()
    {
        await Task.WhenAny(_lastWrite ?? Task.CompletedTask);
        try
        {
            if (_requestedStamp is null || !await lease.RevokeAsync(_requestedStamp))
                await lease.RemoveWaitersAsync([candidacy.Id], CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // An orphaned lease expires, and a leftover queue entry is removed when it lets its turn pass.
        }
    }
}
