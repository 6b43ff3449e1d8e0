namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// The leader's view of one follower's log. As in etcd/raft, the leader probes with one message at a time until it
/// finds where the logs match, and then pipelines entries. Without probing, every rejected message would trigger
/// another one and flood a slow network.
/// </summary>
internal sealed class Progress(long next, TimeSpan now)
{
    private bool _isProbing = true;
    private bool _probeSent;

    /// <summary>The highest index at which the follower's log is known to match the leader's (matchIndex).</summary>
    public long Match { get; private set; }

    /// <summary>
    /// The next index to send (nextIndex). It is ahead of <see cref="Match"/> by the entries in flight.
    /// </summary>
    public long Next { get; private set; } = next;

    /// <summary>Whether log entries may be sent to the follower now.</summary>
    public bool CanSendEntries => !_isProbing || !_probeSent;

    public TimeSpan LastResponseAt { get; private set; } = now;

    public TimeSpan SentAt { get; private set; } = now;

    public TimeSpan SnapshotSentAt { get; private set; } = TimeSpan.MinValue;

    public long CommitSent { get; private set; }

    public void RecordResponse(TimeSpan now) => LastResponseAt = now > LastResponseAt ? now : LastResponseAt;

    public void RecordSent(TimeSpan now, int entries, long commit)
    {
        CommitSent = Math.Max(CommitSent, commit);
        if (entries == 0)
            return;
        SentAt = now;
        _probeSent = true;
        if (!_isProbing)
            Next += entries;
    }

    public void RecordSnapshotSent(TimeSpan now) => SnapshotSentAt = now;

    /// <summary>
    /// Records how far the follower's log matches the leader's. Responses may be reordered, so the match index never
    /// decreases within a term.
    /// </summary>
    public void RecordMatch(long match)
    {
        Match = Math.Max(Match, match);
        if (_isProbing && match >= Next - 1)
            _isProbing = false;
        Next = Math.Max(Next, Match + 1);
    }

    /// <summary>
    /// After a rejected AppendEntries, moves the next index back to where the follower's log may match the leader's.
    /// Returns false if the rejection is stale.
    /// </summary>
    public bool TryDecrement(long previous, long hint)
    {
        if (previous <= Match || (_isProbing ? previous != Next - 1 : previous >= Next))
            return false;
        Next = Math.Max(Match, Math.Min(hint, previous - 1)) + 1;
        _isProbing = true;
        _probeSent = false;
        return true;
    }

    /// <summary>
    /// Treats the log entries in flight to the follower as lost, and returns to probing for where the logs match.
    /// </summary>
    public void BecomeProbe()
    {
        Next = Match + 1;
        _isProbing = true;
        _probeSent = false;
    }
}
