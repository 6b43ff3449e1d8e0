using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <content>Temporary changes to how this node campaigns. None of them changes <see cref="Priority"/>.</content>
public sealed partial class Candidate
{
    /// <summary>A successor is elected within this many retry periods.</summary>
    private const int SuccessionPeriods = 2;

    private int _handoverRequests;

    internal bool IsObserver => _watchesOnly;

    internal bool HasOtherCandidate => _heartbeat.Recent.Any(m => m.Id != Id && m.Role is not (Role.Observer or Role.Stopped));

    /// <summary>Leaders of every release yield to a higher priority, so a request for a handover is advertised as the highest.</summary>
    private int AdvertisedPriority => Volatile.Read(ref _handoverRequests) > 0 ? int.MaxValue : Priority;

    /// <summary>Asks the leader to hand over to this node, until the result is disposed.</summary>
    internal IDisposable RequestHandover()
    {
        Count(1);
        return new Undo(() => Count(-1));

        void Count(int change)
        {
            Interlocked.Add(ref _handoverRequests, change);
            _campaign.StandAnew();
            _heartbeat.Refresh();
        }
    }

    /// <summary>Makes this node an observer until the result is disposed. A current term continues.</summary>
    internal IDisposable SuspendCampaign()
    {
        Count(1);
        return new Undo(() => Count(-1));

        void Count(int change)
        {
            _campaign.ChangeSuspensions(change);
            if (_isStarted)
                _heartbeat.Refresh();
        }
    }

    /// <summary>Resigns, and does not campaign until the duration has passed, the token is cancelled or no other node leads.</summary>
    internal async Task YieldLeadershipAsync(string reason, TimeSpan duration, CancellationToken cancellationToken)
    {
        JobLog.Yielding(Logger, Id.NodeId, Election, reason);
        using var timeout = new CancellationTokenSource(duration, Clock);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token, _leaving.Token);
        using var suspension = SuspendCampaign();
        await ResignAsync(CancellationToken.None);
        for (var leaderless = 0; leaderless < SuccessionPeriods && !end.IsCancellationRequested; leaderless = Leader is null ? leaderless + 1 : 0)
            await Clock.PauseAsync(Times.RetryPeriod, end.Token);
    }
}
