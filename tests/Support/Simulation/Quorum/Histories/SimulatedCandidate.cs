using System.Text;
using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Quorum.Histories;

/// <summary>
/// Models the real candidate on top of the Raft protocol. It campaigns, trusts the lease for the lease duration minus a
/// margin from when the confirmed heartbeat was sent, renews, yields to a higher-priority candidate, and releases a
/// term after stepping down.
/// </summary>
internal sealed class SimulatedCandidate(RaftHistory history, RaftNode node, SeededRandom dice)
{
    private bool _wantsToLead = node.Plan.IsCandidate;
    private int _priority = node.Plan.Priority;
    private bool _isCampaigning;
    private string _holder = string.Empty;
    private long _pausedUntil;
    private TimeSpan _campaignAt;
    private TimeSpan _renewAt;
    private TimeSpan _electedAt;
    private TimeSpan _trustedUntil;
    private bool _deposed;
    private long _term;
    private long _released;
    private long _lost;

    public bool WantsToLead => _wantsToLead;

    /// <summary>Whether the candidate is waiting in the queue.</summary>
    public bool IsCampaigning => _isCampaigning;

    public int Priority => _priority;

    /// <summary>When the trust window ends unless the lease is renewed, in true time.</summary>
    public long TrueTrustEnd => _term == 0 ? 0 : node.TrueTime(_trustedUntil);

    public long Term => _term;

    /// <summary>The last term that this candidate released.</summary>
    public long Released => _released;

    public TimeSpan WakeAt
    {
        get
        {
            if (_term != 0 && _deposed)
                return _trustedUntil;
            if (_term != 0)
                return _renewAt < _trustedUntil ? _renewAt : _trustedUntil;
            return _wantsToLead && !_isCampaigning ? _campaignAt : TimeSpan.MaxValue;
        }
    }

    private TimeSpan LeaseDuration => TimeSpan.FromTicks(node.Plan.LeaseDuration);

    private TimeSpan RetryDelay => history.Plan.IsCalm ? TimeSpan.FromMilliseconds(50) : LeaseDuration / 10;

    private TimeSpan TrustWindow => LeaseDuration - (LeaseDuration / 10);

    public void Start(TimeSpan now, int incarnation)
    {
        _holder = $"{node.Plan.Id}#{incarnation}";
        _isCampaigning = false;
        _lost = 0;
        _campaignAt = now + (RetryDelay * dice.NextDouble());
        _released = 0;
    }

    public void Crash()
    {
        _isCampaigning = false;
        (_term, _deposed) = (0, false);
    }

    public void PauseUntil(long end) => _pausedUntil = end;

    public void Leave(TimeSpan now)
    {
        _wantsToLead = false;
        _isCampaigning = false;
        Resign(now, holdOff: false);
        node.Raft.Withdraw(now);
    }

    public void Return(TimeSpan now)
    {
        _wantsToLead = true;
        _campaignAt = now;
    }

    public void SetPriority(TimeSpan now, int priority)
    {
        _priority = priority;
        if (_isCampaigning)
            Campaign(now);
    }

    public void Resign(TimeSpan now, bool holdOff)
    {
        if (_term == 0)
            return;
        StepDown(now);
        if (holdOff)
            _campaignAt = now + (history.Plan.IsCalm ? RetryDelay * (dice.NextDouble() * 6) : LeaseDuration);
    }

    public void Run(TimeSpan now)
    {
        if (_wantsToLead && !_isCampaigning && _term == 0 && now >= _campaignAt)
        {
            // Release this candidate's previous term, from which it has stepped down and which would block the
            // election.
            node.Raft.Transfer(now, node.Raft.Term);
            // Also release a term that was lost to another peer's higher term.
            node.Raft.ReleaseLostTerm(now, _lost);
            Campaign(now);
        }

        if (_term == 0)
            return;
        if (_deposed)
        {
            if (now >= _trustedUntil)
                StepDownAfterLoss(now);
            return;
        }

        if (now >= _trustedUntil)
        {
            StepDown(now, release: dice.NextBool(0.5));
            return;
        }

        if (now < _renewAt || history.Now < _pausedUntil)
            return;
        _renewAt = now + (TrustWindow / 3);
        if (node.Raft.SendHeartbeat(now, _term, LeaseDuration) == 0)
            StepDown(now);
        else if (now - _electedAt > LeaseDuration && node.Raft.WaitQueue is [{ } best, ..] && best.Priority > _priority)
            StepDown(now);
    }

    public void HandleEvent(TimeSpan now, RaftEvent raftEvent)
    {
        switch (raftEvent)
        {
            case Elected elected:
                OnElected(now, elected);
                break;
            case RoundConfirmed round when round.LeaseDuration > TimeSpan.Zero:
                if (round.Term == _term && !_deposed && now < _trustedUntil &&
                    round.SentAt + round.LeaseDuration - (LeaseDuration / 10) is var until && until > _trustedUntil)
                    _trustedUntil = until;
                break;
            case LeadershipLost lost when lost.Term == _term:
                // The real candidate keeps trusting the lease until its next renewal returns or its thread is
                // scheduled, but never beyond the trust window.
                _deposed = true;
                _trustedUntil = now +
                    (_trustedUntil > now ? MaxTrustAfterLoss(_trustedUntil - now) * dice.NextDouble() : TimeSpan.Zero);
                break;
        }
    }

    private void OnElected(TimeSpan now, Elected elected)
    {
        _isCampaigning = false;
        Assert.Equal(_holder, Encoding.UTF8.GetString(elected.Holder));
        if (elected.AnchoredAt + TrustWindow <= now || !_wantsToLead)
        {
            Release(now, elected.Term);
            _campaignAt = now + RetryDelay;
            return;
        }

        _term = elected.Term;
        _electedAt = now;
        _trustedUntil = elected.AnchoredAt + TrustWindow;
        _renewAt = now + (TrustWindow / 3);
        history.Check.OnLeaseAcquired(node, elected.Term);
    }

    private void Campaign(TimeSpan now)
    {
        _isCampaigning = true;
        node.Raft.SubmitBid(now, new Bid(_priority, LeaseDuration, Encoding.UTF8.GetBytes(_holder))
        {
            Name = node.Plan.Id,
            MinTerm = Math.Max(
                // Sometimes the candidate has seen higher fencing tokens than the Raft log contains.
                dice.NextBool(0.1) ? node.Raft.Term + dice.Next(5) : 0,
                // The store derives terms from the wall clock, so they are rarely consecutive.
                history.Plan.UsesClockBasedTerms ? (now.Ticks - node.Plan.Origin) / TimeSpan.TicksPerMicrosecond : 0),
        });
    }

    /// <summary>Steps down first, and then releases the lease.</summary>
    private void StepDown(TimeSpan now, bool release = true)
    {
        var term = _term;
        (_term, _deposed) = (0, false);
        _campaignAt = now + (release ? TimeSpan.Zero : LeaseDuration * dice.NextDouble());
        if (release)
            Release(now, term);
    }

    /// <summary>
    /// How long a deposed leader may keep trusting the lease. In a calm history (one without crashes or partitions) it
    /// learns of the loss quickly, because the other peers must wait for it.
    /// </summary>
    private TimeSpan MaxTrustAfterLoss(TimeSpan remaining) =>
        history.Plan.IsCalm && remaining > RetryDelay ? RetryDelay : remaining;

    private void StepDownAfterLoss(TimeSpan now)
    {
        (_lost, _term, _deposed) = (_term, 0, false);
        _campaignAt = now + RetryDelay;
    }

    private void Release(TimeSpan now, long term)
    {
        // The term may have been lost in the meantime; it must be released in that case too.
        node.Raft.ReleaseLostTerm(now, term);
        if (!node.Raft.Transfer(now, term))
            return;
        _released = term;
        // Simulate a renewal that raced with the release, and a second release of the same term.
        if (node.Raft.SendHeartbeat(now, term, LeaseDuration) != 0 || node.Raft.Transfer(now, term))
            throw new RaftFailure("ReleasedTerm", $"{node.Plan.Id} can still renew term {term}, which it released");
    }
}
