using AspireElection.Telemetry;

namespace AspireElection;

/// <summary>
/// Broadcasts the leader's announcements for one election within a process. The leader announces each new term and each
/// confirmed renewal, and followers acknowledge the heartbeats. Nodes share an instance through
/// <see cref="ElectionOptions.Announcements"/>, regardless of the store. This type is thread-safe.
/// </summary>
/// <remarks>
/// An announcement is a notification, not proof of leadership. Code that must not overlap with another leader should
/// check <see cref="Leadership.IsTrusted"/> or fence its writes. The leader never waits for a subscriber. It publishes
/// a heartbeat after extending its trust window, at a cost that grows with the number of subscribers: microseconds for
/// a few, and about 5 ms for 10,000.
/// </remarks>
public sealed class Announcements
{
    private readonly FanOut<Announcement> _fanOut;
    private Announcement.Heartbeat? _lastHeartbeat;
    private Leader? _leader;

    /// <summary>Initializes a new instance that has no listeners.</summary>
    /// <param name="election">The name of the election.</param>
    /// <param name="capacity">
    /// The number of announcements buffered per subscriber before the oldest is dropped. Must be at least 1. The
    /// default is 64.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="capacity"/> is less than 1.</exception>
    public Announcements(string election, int capacity = 64)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 1);
        Election = election;
        _fanOut = new FanOut<Announcement>(capacity, () => ElectionTelemetry.AnnouncementDropped(election));
    }

    /// <summary>Gets the name of the election.</summary>
    public string Election { get; }

    /// <summary>Gets the leader if it is a node in this process; otherwise, null.</summary>
    public Leader? Leader => Volatile.Read(ref _leader);

    /// <summary>
    /// Gets the latest heartbeat, including its acknowledgment count, or null before the first heartbeat.
    /// </summary>
    public Announcement.Heartbeat? LastHeartbeat => Volatile.Read(ref _lastHeartbeat);

    /// <summary>Gets the current number of listeners.</summary>
    public int Listeners => _fanOut.SubscriberCount;

    /// <summary>
    /// Creates a listener. If a node in this process is already the leader, the listener first receives an
    /// <see cref="Announcement.Leads"/> for it.
    /// </summary>
    public Listener Listen()
    {
        var subscription = _fanOut.Subscribe();
        // Read the leader after subscribing, so that a concurrent new leader is announced twice rather than missed.
        if (Leader is { } leader)
            subscription.Enqueue(new Announcement.Leads(Election, leader));
        return new Listener(subscription);
    }

    internal void PublishLeader(Leader leader)
    {
        Volatile.Write(ref _leader, leader);
        _fanOut.Publish(new Announcement.Leads(Election, leader));
    }

    internal void PublishHeartbeat(Leader leader)
    {
        // A late heartbeat from a previous term must not reset the current term's sequence.
        if (Leader is { } current && current.Term != leader.Term)
            return;
        var number = LastHeartbeat is { } last && last.Leader.Term == leader.Term ? last.Number + 1 : 1;
        var heartbeat = new Announcement.Heartbeat(Election, leader, number);
        Volatile.Write(ref _lastHeartbeat, heartbeat);
        heartbeat.SetNotified(_fanOut.Publish(heartbeat));
    }

    /// <summary>Clears the leader when its term ends, so that new listeners are not notified of it.</summary>
    internal void EndTerm(long term)
    {
        if (Leader is { } leader && leader.Term == term)
            Interlocked.CompareExchange(ref _leader, null, leader);
    }
}
