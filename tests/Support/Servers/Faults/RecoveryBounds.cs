namespace AspireElection.Tests.Faults;

/// <summary>
/// The upper bounds on the time until there is a leader again, as listed in the fault table of the documentation. They
/// are measured from the events that the nodes print and from status polls, on a busy two-core machine.
/// </summary>
internal static class RecoveryBounds
{
    /// <summary>
    /// The time allowed on a busy machine for a recovery that involves no waiting, such as a handover or a lock grant.
    /// </summary>
    public static readonly TimeSpan Immediate = TimeSpan.FromMilliseconds(500);

    /// <summary>The time that clients need to notice that a server is available again and reconnect.</summary>
    public static readonly TimeSpan Reconnect = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long two leaders may overlap if the server ends the leader's session while its connection is healthy.
    /// </summary>
    public static readonly TimeSpan SessionEndOverlap = TimeSpan.FromMilliseconds(50);

    /// <summary>That overlap if the leader's work fills the thread pool, which is checked every 100 ms.</summary>
    public static readonly TimeSpan BusySessionEndOverlap = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The maximum recovery time if two candidates ahead in the queue are unresponsive. Each adds a grace period of at
    /// most 250 ms.
    /// </summary>
    public static readonly TimeSpan DeadWaiters = TimeSpan.FromMilliseconds(2 * 250) + Immediate;

    /// <summary>The maximum delay before etcd notices that a lease has expired.</summary>
    public static readonly TimeSpan EtcdExpiryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>The maximum recovery time if the leader's lease must expire first.</summary>
    public static TimeSpan LeaseExpiry(TimeSpan leaseDuration) => leaseDuration + Immediate;

    /// <summary>
    /// The maximum recovery time if clients must reconnect and a lease that a node may still trust must expire.
    /// </summary>
    public static TimeSpan ServerRecovery(TimeSpan leaseDuration) => leaseDuration + Reconnect;
}
