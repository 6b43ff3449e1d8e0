using AspireElection.Timing;

namespace AspireElection.History;

/// <summary>The last leader that was at work, and since when it is not any more, as far as one node can tell.</summary>
/// <remarks>
/// A leader trusts in its term for at most the lease less the margin after its last confirmed renewal. So whatever happened to it or to the
/// store, nobody has been at work since then. It may have ceased earlier, which only itself can tell, or who saw it end.
/// </remarks>
internal sealed class LastLeader(ElectionContext with)
{
    private Leader? _leader;
    private long _heardAt;
    private long _trustEndsAt;
    private long? _endedAt;
    private bool _released;
    private bool _sawEnd;

    /// <summary>It was seen to hold the seat; a silent one may keep that until <paramref name="endsAt"/>.</summary>
    public void Holds(Leader leader, long endsAt)
    {
        // A store that comes back shows the seat as it was: a lease that nobody has stretched is no sign of its leader.
        var isNews = !leader.IsSameTerm(_leader) || endsAt - Margin > _trustEndsAt + Rounding;
        (_leader, _heardAt, _trustEndsAt, _endedAt, _released, _sawEnd) = (leader, isNews ? Clock.GetTimestamp() : _heardAt, endsAt - Margin, null, false, false);
    }

    /// <summary>
    /// The connection to the store broke. Where renewals are not told, the leader had the seat until now all the same, and so has renewed it within a
    /// renew period.
    /// </summary>
    public void WasThere()
    {
        if (Clock.GetTimestamp() < _trustEndsAt)
            _trustEndsAt = Math.Max(_trustEndsAt, Clock.After(with.Times.Trust - with.Times.RenewPeriod));
    }

    /// <summary>Its term ended at that moment: this node led in it, or saw its process end.</summary>
    public void Ended(long term, long at)
    {
        if (_leader?.Term == term && !_sawEnd)
            (_endedAt, _sawEnd) = (at, true);
    }

    /// <summary>The seat was seen free.</summary>
    public void Left(bool released)
    {
        var now = Clock.GetTimestamp();
        _released |= released;
        // A store that was away tells late, and of what was given back when nobody trusted in it any more.
        var isNews = with.Health.FailedAt < _heardAt;
        if (now < _trustEndsAt || (isNews && released))
            _endedAt ??= now;
        else if (isNews && _endedAt is null)
            _trustEndsAt = Math.Max(_trustEndsAt, now - Margin);
    }

    /// <summary>What there is to say of it to whoever follows it.</summary>
    /// <param name="grantedAt">When the seat was granted.</param>
    /// <param name="givenBack">What the grant says of the term before; null where it says nothing.</param>
    public Succession Before(long grantedAt, bool? givenBack)
    {
        if (_leader is null)
            return new Succession { Released = givenBack ?? _released };
        // News of a renewal that came late makes a lease seem longer than it was. Who renews never comes so near to its end.
        if (givenBack is null && !_released && with.Health.FailedAt < _heardAt && grantedAt < _trustEndsAt && _trustEndsAt - grantedAt < NearTheEnd)
            _trustEndsAt = Math.Max(_heardAt, grantedAt - Margin);
        // A store gives a seat away early only where it knows that its holder has left it, or has been silent for too long.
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

    /// <summary>By which the end of one lease may differ each time that it is told, and more.</summary>
    private long Rounding => TimeSpan.FromMilliseconds(50).ToTicksOf(Clock);

    private long NearTheEnd => ((with.Times.Trust - with.Times.RenewPeriod) / 2).ToTicksOf(Clock);

    private long Margin => with.Times.Margin.ToTicksOf(Clock);
}
