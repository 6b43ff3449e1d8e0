using AspireElection.Telemetry;

namespace AspireElection;

/// <summary>Invokes the application's callbacks one at a time, outside the election's loops.</summary>
/// <param name="context">The candidate's context.</param>
/// <param name="changes">The election changes to report to the callbacks.</param>
/// <param name="callbacks">The application's callbacks.</param>
/// <param name="isContending">Whether the node still campaigns. If it does not, it never becomes a follower.</param>
internal sealed class CallbackLoop(
    ElectionContext context, Subscription<ElectionChange> changes, ElectionCallbacks callbacks, Func<bool> isContending)
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private Task _running = Task.CompletedTask;
    private bool _isFollower;

    /// <summary>Starts the callback loop, which ends after it has reported the last election change.</summary>
    public void Start() => _running = context.Threads.Start(RunAsync);

    /// <summary>
    /// Waits briefly for the callback loop to end. A callback that blocks, perhaps by waiting for the candidate to
    /// stop, must not block shutdown.
    /// </summary>
    public async Task StopAsync()
    {
        try
        {
            await _running.WaitAsync(StopTimeout, context.Clock);
        }
        catch (TimeoutException exception)
        {
            ElectionLog.CallbackFailed(context.Logger, context.Election, exception);
        }
    }

    private async Task RunAsync()
    {
        using var subscribed = changes;
        while (await changes.WaitAsync(CancellationToken.None) && changes.TryRead(out var change))
            Dispatch(change);
    }

    private void Invoke(Action callback)
    {
        try
        {
            callback();
        }
        catch (Exception exception)
        {
            ElectionLog.CallbackFailed(context.Logger, context.Election, exception);
        }
    }

    /// <summary>Returns true if observing this leader turns the node into a follower.</summary>
    private bool TryBecomeFollower(Leader leader)
    {
        if (_isFollower || !isContending() || leader.Matches(context.Node.Id))
            return false;
        return _isFollower = true;
    }

    private void Dispatch(ElectionChange change)
    {
        switch (change)
        {
            case ElectionChange.BecameLeader won:
                _isFollower = false;
                Invoke(() => callbacks.BecameLeader?.Invoke(won.Leadership));
                break;
            case ElectionChange.LostLeadership lost:
                Invoke(() => callbacks.LostLeadership?.Invoke(lost.Leadership, lost.Reason));
                break;
            case ElectionChange.NewLeader seen:
                Invoke(() => callbacks.NewLeader?.Invoke(seen.Leader));
                if (TryBecomeFollower(seen.Leader))
                    Invoke(() => callbacks.BecameFollower?.Invoke(seen.Leader));
                break;
            case ElectionChange.LeaderAgain again when TryBecomeFollower(again.Leader):
                Invoke(() => callbacks.BecameFollower?.Invoke(again.Leader));
                break;
            case ElectionChange.Leaderless:
                _isFollower = false;
                break;
        }
    }
}
