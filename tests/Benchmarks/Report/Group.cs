namespace AspireElection.Benchmarks.Report;

/// <summary>A section of the results table, whose rows compare this library with the same set of libraries.</summary>
/// <param name="Store">The store that all of them use.</param>
/// <param name="Others">The other libraries.</param>
/// <param name="Rows">
/// The measurements, each with the reason why another library may be better. The reason is null if the other libraries
/// have no equivalent.
/// </param>
internal sealed record Group(string Store, string[] Others, params (string What, string? Why)[] Rows)
{
    private const string Members = "An election tracks its members and its history; a lock has only its key.";
    private const string Term = "The others only acquire a lock. A new leader also commits its term, which provides the fencing token.";
    private const string Ends = "Before the lock is free, the system tears down a larger process, and the server ends three sessions instead of one. The new leader then commits its term.";
    private const string Job = "The next leader acquires the lease and reads the job's state before it runs the job.";
    private const string Heartbeat = "A follower sends heartbeats and receives the member list.";
    private const string Watches = "KubernetesClient only renews a Lease. An election also watches its Lease and its members.";
    private const string Follows = "The baselines run no election. A follower receives each renewal, sends one heartbeat per lease duration, and reads the clock every second to detect a suspend.";
    private const string Leads = "In addition to a follower's work, a leader renews three times per lease duration, runs the worker's three jobs, and records each run.";

    public static IReadOnlyList<Group> All { get; } =
    [
        new(Names.Redis, [Names.Lock, Names.RedLock],
            (Names.Resigned, "Releasing and acquiring the lease are two requests."),
            (Names.Killed, "All wait for the rest of the same lease duration, so half a second either way is noise. Renewing later leaves less of the lease: RedLock.net renews after half of it, and the other two after about a third, which leaves time to retry."),
            (Names.KilledConnected, null),
            (Names.KilledNear, null),
            (Names.Requests, Heartbeat),
            (Names.Processor(Names.Redis), "A lock is only extended. An election also publishes each renewal to its observers, and sends member heartbeats."),
            (Names.Memory(Names.Redis), Members)),
        new(Names.Postgres, [Names.Lock, Names.ToldLock],
            (Names.Resigned, Term),
            (Names.Killed, Ends),
            (Names.Requests, $"DistributedLock sends nothing while it waits, so it does not notice a silently dropped connection. {Heartbeat}"),
            (Names.Processor(Names.Postgres), "DistributedLock is almost idle while it holds a lock, so it notices a silently dropped connection late or never. A leader keeps confirming its lease."),
            (Names.Memory(Names.Postgres), Members)),
        new(Names.Postgres, [Names.BareLock],
            (Names.Resigned, Term),
            (Names.Killed, Ends),
            (Names.KilledOfMany, "One statement acquires 2,000 bare locks and writes nothing. AspireElection commits 2,000 terms and notifies each leader."))
        {
            Title = "PostgreSQL, lower bound",
        },
        new(Names.Job, [Names.Quartz, Names.Hangfire], (Names.Resigned, Job), (Names.Killed, Job)),
        new(Names.Kubernetes, [Names.LeaderElector],
            (Names.Resigned, "Releasing and acquiring the Lease are two writes."),
            (Names.Killed, "Both wait one lease duration from the last renewal that they saw, so the result depends on the moment of the kill."),
            (Names.Requests, Heartbeat),
            (Names.Processor(Names.Kubernetes), Watches),
            (Names.Memory(Names.Kubernetes), Watches)),
        new(Names.Worker, [Names.EmptyWeb, Names.WebWithClient],
            (Names.IdleProcessor(Role.Follower), Follows),
            (Names.WakeUps(Role.Follower), Follows),
            (Names.IdleProcessor(Role.Leader), Leads),
            (Names.WakeUps(Role.Leader), Leads)),
    ];

    public string Title { get; init; } = Store;
}
