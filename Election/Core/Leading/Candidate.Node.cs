using AspireElection.Telemetry;

namespace AspireElection;

/// <content>What its parts ask of it and tell it.</content>
public sealed partial class Candidate
{
    void INode.Renewed(Leadership leadership) => Volatile.Read(ref _announcements)?.Beat(OwnAsLeader(leadership));

    void INode.GaveBack() => _heartbeat.GaveBack();

    Task INode.ResignAsync(Leadership leadership) => ResignAsync(LeaderLoopOf(leadership), LossReason.Resigned);

    void INode.Ended(Leadership leadership, LossReason reason, DateTimeOffset at)
    {
        // A grant that came too late was never announced, so there is nothing to take back.
        if (LeaderLoopOf(leadership) is not { } leaderLoop)
            return;
        _observer.Gave(leadership.Token, leadership.EndedAtTimestamp);
        Volatile.Read(ref _announcements)?.End(leadership.Token);
        if (!leaderLoop.GivesBack)
            _heartbeat.Refresh();
        _with.Telemetry.LostLeadership(at - leadership.Since, reason);
        ElectionLog.LostLeadership(Logger, Id.NodeId, Election, leadership.Token, ElectionTelemetry.Text(reason));
        Tell(new ElectionChange.LostLeadership(at, leadership, reason));
        Tell(new ElectionChange.Leaderless(at));
        leaderLoop.Ended();
    }

    void INode.Saw(Sighting sighting, SeatChange news)
    {
        _campaign.Saw(sighting);
        if (news == SeatChange.Same)
            return;
        var now = Clock.GetUtcNow();
        if (sighting.Leader is not { } leader)
        {
            Tell(new ElectionChange.Leaderless(now));
        }
        else if (news == SeatChange.LeaderAgain)
        {
            FollowLife(leader);
            Tell(new ElectionChange.LeaderAgain(now, leader));
        }
        else
        {
            FollowLife(leader);
            // Of its own term it has said so.
            if (leader.Incarnation != Id.Incarnation)
                ElectionLog.NewLeader(Logger, leader.NodeId, Election, leader.Term);
            Tell(new ElectionChange.NewLeader(now, leader));
        }

        _heartbeat.RefreshSoon();
    }

    void INode.MembersHeard()
    {
        if (Volatile.Read(ref _leaderLoop) is { } leaderLoop && MakingWay.BetterStands(leaderLoop, AdvertisedPriority))
            leaderLoop.Resign(LossReason.Preempted);
    }

    Candidacy INode.Stand()
    {
        _doubted = false;
        return new Candidacy(Election, Id, Times.Lease, AdvertisedPriority, _address(), this)
        {
            RetryPeriod = Times.RetryPeriod,
            ReplacesDisconnected = _replacesDisconnected,
            WaitsForExpiry = _waitsForExpiry,
            IsForMigrations = IsForMigrations,
        };
    }

    void INode.Doubt()
    {
        _doubted = true;
        Volatile.Read(ref _leaderLoop)?.Doubt();
    }

    /// <summary>Without the address: the one of the user may throw, and a question about the living must not.</summary>
    private Member SelfUnlisted() => new(Election, Id, Role, Priority, null, _observer.HighestTerm);

    Member INode.Self() => new(
        Election, Id, Role, AdvertisedPriority, _address(), _observer.HighestTerm);

    private Leader OwnAsLeader(Leadership own) => new(Id.NodeId, Id.Incarnation, AddressIfAny(), own.Token, own.Since);

    /// <summary>None where the user's function throws: that is told with the next heartbeat, and must not break whoever asks how the election stands.</summary>
    private string? AddressIfAny()
    {
        try
        {
            return _address();
        }
        catch (Exception)
        {
            return null;
        }
    }
}
