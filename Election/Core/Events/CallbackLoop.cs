using AspireElection.Telemetry;

namespace AspireElection;

/// <summary>Calls the user's callbacks one after the other, off the election's own loops.</summary>
/// <param name="with">Of the candidate.</param>
/// <param name="changes">What there is to tell.</param>
/// <param name="callbacks">The user's.</param>
/// <param name="stands">Whether the node still stands for election: else it follows nobody.</param>
internal sealed class CallbackLoop(ElectionContext with, Subscription<ElectionChange> changes, ElectionCallbacks callbacks, Func<bool> stands)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    private Task _running = Task.CompletedTask;
    private bool _follows;

    /// <summary>Begins; it ends after the last change was told.</summary>
    public void Start() => _running = with.Threads.Start(RunAsync);

    /// <summary>A callback that blocks, perhaps because it waits for this very stop, must not keep the process.</summary>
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

    /// <summary>Whether it follows from now on and did not before.</summary>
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
