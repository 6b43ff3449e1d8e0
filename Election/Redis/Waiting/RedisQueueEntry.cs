using System.Globalization;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// A candidate's wait for the lease in Redis. The first attempt adds the candidate to the queue, and pub/sub messages
/// then report that the lease is reserved for it or has a new expiry. The candidate tries again only when it is
/// notified, when the last reported expiry passes, or when its connection is restored.
/// </summary>
internal sealed class RedisQueueEntry(
    RedisCalls calls, TimeProvider clock, ReplicaConfirmation? confirmation, Candidacy candidacy)
    : IQueueEntry, IConnectionListener
{
    private readonly AcquireSchedule _schedule = new(clock, candidacy);
    private readonly string _candidateId = candidacy.Id.ToString();
    private readonly TimeSpan _timeout = RequestTimeout.ForLease(candidacy.LeaseDuration);
    private volatile bool _reconnected;
    private LeaderWatch? _leaderWatch;
    private bool _wasLate;
    private bool _hasSubscribed;

    /// <summary>
    /// Resumes the waiter inline, so the thread that learns that the lease is reserved for it also sends the acquire
    /// request.
    /// </summary>
    public WakeSignal Wake { get; } = new(clock, candidacy.LeaseDuration / 10, runsInline: true);

    private RedisChannel StateChannel => RedisKeys.StateChannel(calls.ChannelPrefix(candidacy.Election));

    private RedisChannel ReservationChannel =>
        RedisKeys.ReservationChannel(calls.ChannelPrefix(candidacy.Election), candidacy.Id);

    public async ValueTask EnterAsync(CancellationToken cancellationToken)
    {
        if (candidacy.FailoverOnDisconnect)
            _leaderWatch = new LeaderWatch(calls, candidacy, () => _schedule.State);

        _leaderWatch?.Start();
        // Subscribe before joining the queue, because a waiter without a subscription is considered dead. A candidate
        // that expects a free lease subscribes after its first rejection instead, and then tries again.
        if (!candidacy.ExpectsFreeLease)
            await SubscribeAsync(cancellationToken);
    }

    public ValueTask<AcquireWindow> GetAcquireWindowAsync(CancellationToken cancellationToken) => new(_schedule.Window);

    public async ValueTask<Grant?> TryAcquireAsync(CancellationToken cancellationToken)
    {
        if (_reconnected && _hasSubscribed)
            await ResubscribeAsync(cancellationToken);

        var replicationId = confirmation is null
            ? null
            : await confirmation.GetReplicationIdAsync(_timeout, cancellationToken);
        var (known, orphan) = _schedule.StartAttempt();
        var sentAt = clock.GetTimestamp();
        var deadline = _wasLate ? 0 : calls.ServerClock.At(sentAt, _timeout);
        RedisValue[] values =
        [
            candidacy.Priority,
            LeaseState.ToMilliseconds(candidacy.LeaseDuration),
            candidacy.HighestToken,
            string.Join(',', known),
            orphan,
            candidacy.Address ?? string.Empty,
            deadline,
            calls.Garnet.Verified,
        ];
        var result = await calls.RunLeaseScriptAsync(
            RedisScript.Acquire, candidacy.Election, _candidateId, values, _timeout, cancellationToken,
            ReleaseLateGrant);
        var response = (string[])result!;
        _wasLate = response is ["late"];
        if (_wasLate)
        {
            // The server rejected the request as late although the response was on time, so its clock jumped or it was
            // replaced.
            _schedule.ScheduleNow();
            return null;
        }

        if (response is ["unverified", var runId])
        {
            var key = RedisKeys.Probe(candidacy.Election).Prepend(calls.KeyPrefix);
            await calls.Garnet.VerifyAsync(runId, key, cancellationToken);
            _schedule.ScheduleNow();
            return null;
        }

        // The second response field is the server time in a rejection, and the fencing token in a grant. A fencing
        // token is never below the server time.
        calls.ServerClock.Update(long.Parse(response[1], CultureInfo.InvariantCulture), sentAt);
        if (GrantedTerm(response) is { } term)
        {
            if (replicationId is not null)
                await ConfirmAsync(term, replicationId, cancellationToken);

            return new Grant(term, sentAt) { PreviousTermReleased = response[2] == "released" ? true : null };
        }

        var rank = int.Parse(response[0], CultureInfo.InvariantCulture);
        _schedule.OnRejected(LeaseState.Parse(response[2..], _schedule.State), sentAt, orphan, rank);
        if (!_hasSubscribed)
        {
            await SubscribeAsync(cancellationToken);
            // A release before the subscription may have dropped this candidate from the queue as dead.
            _schedule.ScheduleNow();
        }

        return null;
    }

    public async ValueTask LeaveAsync(WaitOutcome outcome)
    {
        _leaderWatch?.Stop();
        if (outcome == WaitOutcome.Canceled)
            await RunCleanupScriptAsync(RedisScript.Withdraw, []);

        if (_hasSubscribed)
            _ = UnsubscribeAsync(outcome);
    }

    /// <summary>
    /// Does nothing when the connection is lost. The attempt to acquire the lease at its last known expiry fails and
    /// reports the error, unless the connection is restored first.
    /// </summary>
    public void OnConnectionLost()
    {
    }

    /// <summary>
    /// Tries to acquire the lease immediately after a reconnect, because pub/sub messages may have been missed and a
    /// release may have dropped this candidate from the queue as dead.
    /// </summary>
    public void OnConnectionRestored()
    {
        _reconnected = true;
        _schedule.ScheduleNow();
        Wake.Set();
    }

    private async ValueTask SubscribeAsync(CancellationToken cancellationToken)
    {
        // The client keeps a handler even if its request fails, so the handler must then be removed too.
        _hasSubscribed = true;
        await calls.SubscribeAsync(StateChannel, OnStateMessage, _timeout, cancellationToken);
        await calls.SubscribeAsync(ReservationChannel, OnReservationMessage, _timeout, cancellationToken);
    }

    /// <summary>
    /// Subscribes again after a reconnect, because the client tries that only once. If the server rejected it, this
    /// process would miss every reservation, and leaders would keep yielding to a better candidate that never acquires
    /// the lease. A failure here ends the wait, and the next campaign subscribes again.
    /// </summary>
    private async ValueTask ResubscribeAsync(CancellationToken cancellationToken)
    {
        _reconnected = false;
        calls.Unsubscribe(ReservationChannel, OnReservationMessage);
        await calls.SubscribeAsync(ReservationChannel, OnReservationMessage, _timeout, cancellationToken);
    }

    /// <summary>
    /// Unsubscribes after a grant has been delivered, or immediately if there is none, because the candidate's next
    /// campaign subscribes to the same channels.
    /// </summary>
    private async Task UnsubscribeAsync(WaitOutcome end)
    {
        if (end == WaitOutcome.Granted)
            await Task.Yield();

        calls.Unsubscribe(StateChannel, OnStateMessage);
        calls.Unsubscribe(ReservationChannel, OnReservationMessage);
    }

    /// <summary>
    /// Waits for the replicas to confirm a new term. An unconfirmed term is released, so that it does not block other
    /// candidates for a lease duration.
    /// </summary>
    private async ValueTask ConfirmAsync(Term term, string replicationId, CancellationToken cancellationToken)
    {
        var confirmed = false;
        try
        {
            await confirmation!.ConfirmAsync(replicationId, _timeout, cancellationToken);
            confirmed = true;
        }
        finally
        {
            if (!confirmed)
                await RunCleanupScriptAsync(RedisScript.Release, [term.Token]);
        }
    }

    private void OnReservationMessage(RedisChannel channel, RedisValue message)
    {
        _schedule.ScheduleNow();
        Wake.Set();
    }

    private void OnStateMessage(RedisChannel channel, RedisValue message)
    {
        if (LeaseState.FromMessage(message, _schedule.State) is not { } state)
            return;

        if (_schedule.OnMessage(state))
            Wake.Set();
    }

    private Term? GrantedTerm(string[] response) => response[0] == "granted"
        ? new Term(candidacy.Election, candidacy.Id, long.Parse(response[1], CultureInfo.InvariantCulture))
        : null;

    /// <summary>
    /// Releases a grant that arrives after the wait has ended, so that it does not block others for a lease duration.
    /// </summary>
    private void ReleaseLateGrant(RedisResult lateResponse)
    {
        if (GrantedTerm((string[])lateResponse!) is { } term)
            _ = RunCleanupScriptAsync(RedisScript.Release, [term.Token]);
    }

    private async Task RunCleanupScriptAsync(RedisScript script, RedisValue[] values)
    {
        var timeout = _timeout < RequestTimeout.Cleanup ? _timeout : RequestTimeout.Cleanup;
        try
        {
            await calls.RunLeaseScriptAsync(
                script, candidacy.Election, _candidateId, values, timeout, CancellationToken.None);
        }
        catch (StoreUnavailableException)
        {
            // The cleanup is optional: the candidate unsubscribes from its channel, so the lease is not reserved for
            // it, and a lease that it still holds expires.
        }
    }
}
