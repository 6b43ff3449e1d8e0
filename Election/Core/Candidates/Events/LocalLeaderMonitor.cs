namespace AspireElection;

/// <summary>
/// Acknowledges the heartbeats of a leader in the same process on behalf of a follower, and detects when they stop.
/// </summary>
/// <param name="announcements">The announcements to listen to.</param>
/// <param name="self">The follower.</param>
/// <param name="heartbeatTimeout">The time without a heartbeat after which the leader must have stepped down.</param>
/// <param name="clock">The clock that measures the time since the leader's last announcement.</param>
internal sealed class LocalLeaderMonitor(
    Announcements announcements, CandidateId self, TimeSpan heartbeatTimeout, TimeProvider clock)
{
    private Receipt? _lastReceipt;

    /// <summary>Returns whether announcements from this leader's term were received and have since stopped.</summary>
    public bool IsUnresponsive(Leader leader) =>
        Volatile.Read(ref _lastReceipt) is { } receipt && receipt.Term == leader.Term &&
        clock.GetElapsedTime(receipt.At) > heartbeatTimeout;

    public async Task RunAsync(CancellationToken stopping)
    {
        using var listener = announcements.Listen();
        try
        {
            await foreach (var announcement in listener.ReadAsync(stopping))
                OnAnnouncement(announcement, listener);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The node is stopping.
        }
    }

    private void OnAnnouncement(Announcement announcement, Listener listener)
    {
        var leader = announcement.Leader;
        if (leader.Matches(self))
            return;
        Volatile.Write(ref _lastReceipt, new Receipt(leader.Term, clock.GetTimestamp()));
        if (announcement is Announcement.Heartbeat heartbeat)
            listener.Acknowledge(heartbeat);
    }

    private sealed record Receipt(long Term, long At);
}
