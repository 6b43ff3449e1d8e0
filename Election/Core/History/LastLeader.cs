using AspireElection.Timing;

namespace AspireElection.History;

/// <summary>Tracks the last leader that this node observed and estimates when it stopped working.</summary>
/// <remarks>
/// A leader's trust window ends at most the lease duration minus the margin after its last confirmed renewal, so it
/// cannot have worked past that point, whatever happened to it or to the store. It may have stopped earlier, but only
/// the leader itself or a node that saw its process exit can know that.
/// </remarks>
internal sealed class LastLeader(ElectionContext with)
{
    private Leader? _leader;
    private long _heardAt;
    private long _trustEndsAt;
    private long? _endedAt;
    private bool _released;
    private bool _sawEnd;

    /// <summary>
    /// Records that a leader holds the lease, which expires at <paramref name="endsAt"/> unless it is renewed.
    /// </summary>
    public void Holds(Leader leader, long endsAt)
    {
        // A recovered store returns the lease unchanged, so only a new or extended lease proves that the leader is
        // alive.
        var isNews = !leader.IsSameTerm(_leader) || endsAt - Margin > _trustEndsAt + Rounding;
        (_leader, _heardAt, _trustEndsAt, _endedAt, _released, _sawEnd) = (leader, isNews ? Clock.GetTimestamp() : _heardAt, endsAt - Margin, null, false, false);
    }

    /// <summary>
    /// Records that the store connection failed. On a store that does not report renewals, the leader held the lease
    /// until now and must therefore have renewed it within the last renew period.
    /// </summary>
    public void WasThere()
    {
        if (Clock.GetTimestamp() < _trustEndsAt)
            _trustEndsAt = Math.Max(_trustEndsAt, Clock.After(with.Times.Trust - with.Times.RenewPeriod));
    }

    /// <summary>
    /// Records the exact end of a term, which is known if this node was its leader or saw the leader's process exit.
    /// </summary>
    public void Ended(long term, long at)
    {
        if (_leader?.Term == term && !_sawEnd)
            (_endedAt, _sawEnd) = (at, true);
    }

    /// <summary>Records that the lease was observed to be free.</summary>
    public void Left(bool released)
    {
        var now = Clock.GetTimestamp();
        _released |= released;
        // After a store outage the observation is late, and the lease may have been released after its trust window
        // ended.
        var isNews = with.Health.FailedAt < _heardAt;
        if (now < _trustEndsAt || (isNews && released))
            _endedAt ??= now;
        else if (isNews && _endedAt is null)
            _trustEndsAt = Math.Max(_trustEndsAt, now - Margin);
    }

    /// <summary>Describes the end of the previous term for the new leader.</summary>
    /// <param name="grantedAt">The timestamp at which the new lease was granted.</param>
    /// <param name="givenBack">
    /// Whether the previous term was released according to the grant, or null if unknown.
    /// </param>
    public Succession Before(long grantedAt, bool? givenBack)
    {
        if (_leader is null)
            return new Succession { Released = givenBack ?? _released };
        // A delayed renewal notification makes a lease appear longer than it was. A leader that is still renewing never
        // gets this close to the end of its trust window, so treat the lease as expired.
        if (givenBack is null && !_released && with.Health.FailedAt < _heardAt && grantedAt < _trustEndsAt && _trustEndsAt - grantedAt < NearTheEnd)
            _trustEndsAt = Math.Max(_heardAt, grantedAt - Margin);
        // A store grants a lease early only if it knows that the holder released it or was unresponsive for too long.
        var endedAt = _endedAt ?? (grantedAt < _trustEndsAt ? grantedAt : null);
        var wasCut = !_sawEnd && !(givenBack ?? (_released || _endedAt is null));
        return new Succession
        {
            Previous = _leader,
            Released = endedAt is not null && (givenBack ?? _released),
            Leaderless = Clock.GetElapsedTime(endedAt ?? _trustEndsAt),
            IsLeast = endedAt is null || wasCut,
            Silence = endedAt is null ? Clock.GetElapsedTime(_heardAt, _trustEndsAt) : wasCut ? with.Times.Lease : null,
        };
    }

    private TimeProvider Clock => with.Clock;

    /// <summary>An upper bound on how much the reported expiry of one lease varies between observations.</summary>
    private long Rounding => TimeSpan.FromMilliseconds(50).ToTicksOf(Clock);

    private long NearTheEnd => ((with.Times.Trust - with.Times.RenewPeriod) / 2).ToTicksOf(Clock);

    private long Margin => with.Times.Margin.ToTicksOf(Clock);
}
