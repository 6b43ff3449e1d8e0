using AspireElection.Telemetry;

namespace AspireElection;

/// <summary>Invokes the application's callbacks one at a time, outside the election's loops.</summary>
/// <param name="with">The candidate's context.</param>
/// <param name="changes">The changes to report.</param>
/// <param name="callbacks">The application's callbacks.</param>
/// <param name="stands">Whether the node still campaigns. If it does not, it never becomes a follower.</param>
internal sealed class CallbackLoop(ElectionContext with, Subscription<ElectionChange> changes, ElectionCallbacks callbacks, Func<bool> stands)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    private Task _running = Task.CompletedTask;
    private bool _follows;

    /// <summary>Starts the loop, which ends after it has reported the last change.</summary>
    public void Start() => _running = with.Threads.Start(RunAsync);

    /// <summary>
    /// Waits briefly for the loop. A callback that blocks, perhaps on this very stop, must not block shutdown.
    /// </summary>
    public async Task EndAsync()
    {
        try
        {
            await _running.WaitAsync(Limit, with.Clock);
        }
        catch (TimeoutException exception)
        {
            ElectionLog.CallbackFailed(with.Logger, with.Election, exception);
        }
    }

    private async Task RunAsync()
    {
        using var subscribed = changes;
        while (await changes.WaitAsync(CancellationToken.None) && changes.TryRead(out var change))
            Tell(change);
    }

    private void Call(Action callback)
    {
        try
        {
            callback();
        }
        catch (Exception exception)
        {
            ElectionLog.CallbackFailed(with.Logger, with.Election, exception);
        }
    }

    /// <summary>Returns true if observing this leader turns the node into a follower.</summary>
    private bool Follows(Leader leader)
    {
        if (_follows || !stands() || leader.IsOf(with.Node.Id))
            return false;
        return _follows = true;
    }

    private void Tell(ElectionChange change)
    {
        switch (change)
        {
            case ElectionChange.BecameLeader won:
                _follows = false;
                Call(() => callbacks.BecameLeader?.Invoke(won.Leadership));
                break;
            case ElectionChange.LostLeadership lost:
                Call(() => callbacks.LostLeadership?.Invoke(lost.Leadership, lost.Reason));
                break;
            case ElectionChange.NewLeader seen:
                Call(() => callbacks.NewLeader?.Invoke(seen.Leader));
                if (Follows(seen.Leader))
                    Call(() => callbacks.BecameFollower?.Invoke(seen.Leader));
                break;
            case ElectionChange.LeaderAgain again when Follows(again.Leader):
                Call(() => callbacks.BecameFollower?.Invoke(again.Leader));
                break;
            case ElectionChange.Leaderless:
                _follows = false;
                break;
        }
    }
}
