using AspireElection.Timing;

namespace AspireElection.History;

/// <summary>Tracks the last leader that this node observed and estimates when it stopped working.</summary>
/// <remarks>
/// A leader's trust window ends at most the lease duration minus the margin after its last confirmed renewal, so it
/// cannot have worked past that point, whatever happened to it or to the store. It may have stopped earlier, but only
/// the leader itself or a node that saw its process exit can know that.
/// </remarks>
internal sealed class LastLeaderTracker(ElectionContext context)
{
    private Leader? _leader;
    private long _lastAliveAt;
    private long _trustEndsAt;
    private long? _endedAt;
    private bool _released;
    private bool _sawEnd;

    /// <summary>
    /// Records that a leader holds the lease, which expires at <paramref name="endsAt"/> unless it is renewed.
    /// </summary>
    public void OnLeaseHeld(Leader leader, long endsAt)
    {
        // A recovered store returns the lease unchanged, so only a new or extended lease proves that the leader is
        // alive.
        var isFresh = !leader.IsSameTerm(_leader) || endsAt - Margin > _trustEndsAt + ExpiryTolerance;
        (_leader, _lastAliveAt, _trustEndsAt, _endedAt, _released, _sawEnd) =
            (leader, isFresh ? Clock.GetTimestamp() : _lastAliveAt, endsAt - Margin, null, false, false);
    }

    /// <summary>
    /// Records that the store connection failed. On a store that does not report renewals, the leader held the lease
    /// until now and must therefore have renewed it within the last renew period.
    /// </summary>
    public void OnConnectionLost()
    {
        if (Clock.GetTimestamp() < _trustEndsAt)
            _trustEndsAt = Math.Max(_trustEndsAt, Clock.After(context.Times.TrustDuration - context.Times.RenewPeriod));
    }

    /// <summary>
    /// Records the exact end of a term, which is known if this node was its leader or saw the leader's process exit.
    /// </summary>
    public void OnTermEnded(long term, long at)
    {
        if (_leader?.Term == term && !_sawEnd)
            (_endedAt, _sawEnd) = (at, true);
    }

    /// <summary>Records that the lease was observed to be free.</summary>
    public void OnLeaseFree(bool released)
    {
        var now = Clock.GetTimestamp();
        _released |= released;
        // After a store outage the free lease is observed late, and it may have been released after the leader's trust
        // window ended.
        var isFresh = context.Health.FailedAt < _lastAliveAt;
        if (now < _trustEndsAt || (isFresh && released))
            _endedAt ??= now;
        else if (isFresh && _endedAt is null)
            _trustEndsAt = Math.Max(_trustEndsAt, now - Margin);
    }

    /// <summary>Describes the end of the previous term for the new leader.</summary>
    /// <param name="grantedAt">The timestamp at which the new lease was granted.</param>
    /// <param name="wasReleased">
    /// Whether the previous term was released according to the grant, or null if unknown.
    /// </param>
    public Succession CreateSuccession(long grantedAt, bool? wasReleased)
    {
        if (_leader is null)
            return new Succession { Released = wasReleased ?? _released };
        // A delayed renewal notification makes a lease appear longer than it was. A leader that is still renewing never
        // gets this close to the end of its trust window, so treat the lease as expired.
        if (wasReleased is null && !_released && context.Health.FailedAt < _lastAliveAt && grantedAt < _trustEndsAt &&
            _trustEndsAt - grantedAt < NearExpiryThreshold)
            _trustEndsAt = Math.Max(_lastAliveAt, grantedAt - Margin);
        // A store grants a lease early only if it knows that the holder released it or was unresponsive for too long.
        var endedAt = _endedAt ?? (grantedAt < _trustEndsAt ? grantedAt : null);
        var wasCutOff = !_sawEnd && !(wasReleased ?? (_released || _endedAt is null));
        return new Succession
        {
            Previous = _leader,
            Released = endedAt is not null && (wasReleased ?? _released),
            EndedEarly = endedAt is not null,
            Leaderless = Clock.GetElapsedTime(endedAt ?? _trustEndsAt),
            SinceLastAlive = Clock.GetElapsedTime(_lastAliveAt),
            IsLowerBound = endedAt is null || wasCutOff,
            Uncertainty = endedAt switch
            {
                // The leader may have stopped at any time between its last sign of life and the end of its trust.
                null => Clock.GetElapsedTime(LastRenewalAt, _trustEndsAt),
                _ when wasCutOff => context.Times.LeaseDuration,
                _ => null,
            },
        };
    }

    private TimeProvider Clock => context.Clock;

    /// <summary>A node that starts or reconnects sees a lease later than it was renewed.</summary>
    private long LastRenewalAt => Math.Min(_lastAliveAt, _trustEndsAt - context.Times.TrustDuration.ToTicksOf(Clock));

    /// <summary>An upper bound on how much the reported expiry of one lease varies between observations.</summary>
    private long ExpiryTolerance => TimeSpan.FromMilliseconds(50).ToTicksOf(Clock);

    private long NearExpiryThreshold =>
        ((context.Times.TrustDuration - context.Times.RenewPeriod) / 2).ToTicksOf(Clock);

    private long Margin => context.Times.Margin.ToTicksOf(Clock);
}
