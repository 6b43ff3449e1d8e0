namespace AspireElection.Benchmarks.Report;

/// <summary>A section of the results table, whose rows compare this library with the same set of libraries.</summary>
/// <param name="Store">The store that all libraries in this section use.</param>
/// <param name="Others">The libraries that this library is compared with.</param>
/// <param name="Rows">
/// The measurements, each with the reason why another library may be better. The reason is null if the other libraries
/// have no equivalent.
/// </param>
internal sealed record Group(string Store, string[] Others, params (string What, string? Why)[] Rows)
{
    private const string MembersReason = "An election tracks its members and its history; a lock has only its key.";
    private const string TermReason =
        "The others only acquire a lock. A new leader also commits its term, which provides the fencing token.";
    private const string ExpiryReason =
        "The others take over when the leader's session ends, although a leader that is cut off may still be " +
        "working. AspireElection waits for the rest of the lease, unless it sees the process exit.";
    private const string JobReason =
        "The next leader acquires the lease and reads the job's state before it runs the job.";
    private const string HeartbeatReason = "A follower sends heartbeats and receives the member list.";
    private const string WatchesReason =
        "KubernetesClient only renews a Lease. An election also watches its Lease and its members.";

    public static IReadOnlyList<Group> All { get; } =
    [
        new(Names.Redis, [Names.Lock, Names.RedLock],
            (Names.Resigned, "Releasing and acquiring the lease are two requests."),
            (
                Names.Killed,
                "All wait for the rest of the same lease duration, so half a second either way is noise. Renewing " +
                "later leaves less of the lease: RedLock.net renews after half of it, " +
                "and the other two after about a third, which leaves time to retry."),
            (Names.KilledWithDisconnectFailover, null),
            (Names.KilledOnSameMachine, null),
            (Names.Requests, HeartbeatReason),
            (
                Names.Processor(Names.Redis),
                "A lock is only extended. An election also publishes each renewal to its observers, " +
                "and sends member heartbeats."),
            (Names.Memory(Names.Redis), MembersReason)),
        new(Names.Postgres, [Names.Lock, Names.MonitoredLock],
            (Names.Resigned, TermReason),
            (Names.Killed, ExpiryReason),
            (Names.KilledWithDisconnectFailover, null),
            (Names.KilledOnSameMachine, null),
            (
                Names.Requests,
                "DistributedLock sends nothing while it waits, so it does not notice a silently dropped connection. " +
                $"{HeartbeatReason}"),
            (
                Names.Processor(Names.Postgres),
                "DistributedLock is almost idle while it holds a lock, " +
                "so it notices a silently dropped connection late or never. A leader keeps confirming its lease."),
            (Names.Memory(Names.Postgres), MembersReason)),
        new(Names.Postgres, [Names.BareLock],
            (Names.Resigned, TermReason),
            (Names.Killed, ExpiryReason),
            (
                Names.KilledWithManyElections,
                "One statement acquires 2,000 bare locks and writes nothing. " +
                "AspireElection, here with `FailoverOnDisconnect`, commits 2,000 terms and notifies each leader."))
        {
            Title = "PostgreSQL, lower bound",
        },
        new(Names.Job, [Names.Quartz, Names.Hangfire], (Names.Resigned, JobReason), (Names.Killed, JobReason)),
        new(Names.Kubernetes, [Names.LeaderElector],
            (Names.Resigned, "Releasing and acquiring the Lease are two writes."),
            (
                Names.Killed,
                "Both wait one lease duration from the last renewal that they saw, " +
                "so the result depends on the moment of the kill."),
            (Names.Requests, HeartbeatReason),
            (Names.Processor(Names.Kubernetes), WatchesReason),
            (Names.Memory(Names.Kubernetes), WatchesReason)),
    ];

    public string Title { get; init; } = Store;
}
