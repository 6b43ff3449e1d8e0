using AspireElection.History;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <content>From one campaign over one leadership to the next.</content>
public sealed partial class Candidate
{
    private async Task CampaignForEverAsync()
    {
        await _with.Threads.OffTheCallerAsync();
        var told = false;
        while (!_standsDown && !_campaign.Stops)
        {
            try
            {
                if (!told)
                {
                    told = true;
                    ElectionLog.Stands(Logger, Id.NodeId, Election, Store.Kind, Promise);
                }

                if (await _campaign.StandAsync() is { } grant && await BeginAsync(grant) is { } leaderLoop)
                {
                    await leaderLoop.RunAsync(_work is null ? _whileLeading : [.. _whileLeading, .. _work]);
                    await AfterAsync(leaderLoop.Leadership);
                }
            }
            catch (Exception exception)
            {
                // A logger, a listener or the address of the user's threw. A node that never stands again, and says
                // nothing of it, would be worse than one that begins anew after the lease that it may have left behind.
                await BeginAnewAsync(exception);
            }
        }
    }

    private async Task BeginAnewAsync(Exception exception)
    {
        try
        {
            if (Volatile.Read(ref _leaderLoop) is { } leaderLoop)
                await leaderLoop.AbandonAsync();
            ElectionLog.CampaignBroke(Logger, Election, exception);
        }
        catch (Exception)
        {
            // What threw before throws again; it was told as far as it can be.
        }

        Volatile.Write(ref _leaderLoop, null);
        await _campaign.PauseAsync(Times.Lease);
    }

    /// <summary>Begins to lead; null where the grant came too late.</summary>
    private async Task<LeaderLoop?> BeginAsync(Grant grant)
    {
        var window = new TrustWindow(Clock, grant.AnchoredAt + Times.Trust.ToTicksOf(Clock));
        var succession = SuccessionAt(grant);
        var leadership = new Leadership(grant.Term, Clock.GetUtcNow(), window, Clock, _with.Threads, this)
        {
            StartedAt = succession.LeadsAt,
            LeaderlessBefore = succession.Leaderless,
            // A process with thousands of elections without work need not keep this for each.
            Succession = _work is null && _whileLeading.Count == 0 ? Succession.None : succession,
        };
        var leaderLoop = new LeaderLoop(_with, leadership, grant);
        if (_campaign.Stops || !leadership.IsTrusted)
        {
            // The grant came too late, or nobody wants it any more: no callback, no work, and the seat goes on.
            await leaderLoop.GiveBackAsync();
            return null;
        }

        // A full fence: who stops sets its flag first and then looks for a leadership, so that one of both sees the other.
        Interlocked.Exchange(ref _leaderLoop, leaderLoop);
        if (_campaign.Stops)
            leaderLoop.Resign(LossReason.Stopped);
        // The session may have ended while the grant was on its way: there was no leadership yet to be told so.
        if (_doubted)
            leaderLoop.Doubt();
        Tell(new ElectionChange.BecameLeader(Clock.GetUtcNow(), leadership));
        // Before any news of the seat: one that was free before the grant would be taken for the end of it.
        _observer.Took(OwnAsLeader(leadership));
        Volatile.Read(ref _announcements)?.Lead(OwnAsLeader(leadership));
        leaderLoop.WatchTrust();
        // Who waits for the term hears of it first; what else begins with it would be ahead of that on a busy machine.
        await Task.Yield();
        if (leadership.EndedBecause is null)
        {
            _with.Telemetry.BecameLeader(leadership, succession);
            ElectionLog.BecameLeader(Logger, Id.NodeId, Election, leadership.Token);
        }

        _heartbeat.Refresh();
        return leaderLoop;
    }

    private async Task AfterAsync(Leadership leadership)
    {
        Volatile.Write(ref _leaderLoop, null);
        _heartbeat.RefreshSoon();
        if (leadership.EndedBecause is LossReason.Resigned)
            await MakingWay.HoldOffAsync(_campaign);
    }

    private static async Task<bool> ResignAsync(LeaderLoop? leaderLoop, LossReason reason)
    {
        using var detached = CallerContext.Leave();
        if (leaderLoop is null)
            return false;
        leaderLoop.Resign(reason);
        await leaderLoop.Over;
        return leaderLoop.Leadership.EndedBecause == reason;
    }

    private LeaderLoop? LeaderLoopOf(Leadership held) => Volatile.Read(ref _leaderLoop) is { } leaderLoop && leaderLoop.Leadership == held ? leaderLoop : null;

    private MakingWay MakingWay => new(Id, _heartbeat, _observer, Times, Clock);
}
