namespace AspireElection.Benchmarks.Report;

/// <summary>Rows of the table in which the library stands beside the same others.</summary>
/// <param name="Store">Where they elect.</param>
/// <param name="Others">Who else.</param>
/// <param name="Rows">What is measured, each with why another may be better; null where the others have no such thing.</param>
internal sealed record Group(string Store, string[] Others, params (string What, string? Why)[] Rows)
{
    private const string Members = "An election knows its members and its past, a lock only its key.";
    private const string Term = "There the lock is all. Here the new leader also commits its term, from which its fencing token comes.";
    private const string Ends = "Before the lock is free, the system clears away a larger process, and the server ends three sessions instead of one. Then the new leader commits its term.";
    private const string Job = "Here the next leader takes the seat and reads the state of the job before it runs it.";
    private const string Heartbeat = "Here a follower says that it is there, and hears who else is.";
    private const string Watches = "There a Lease is only renewed. Here each election also watches its Lease and its members.";
    private const string Follows = "They elect nobody. A follower hears each renewal, sends a heartbeat in each lease, and looks at the clock every second, to notice a suspend.";
    private const string Leads = "They elect nobody. A leader also renews three times in a lease, runs the worker's three jobs, and writes down each run.";

    public static IReadOnlyList<Group> All { get; } =
    [
        new(Names.Redis, [Names.Lock, Names.RedLock],
            (Names.Resigned, "Here the seat is passed on and then taken, which are two requests."),
            (Names.Killed, "All wait for the rest of the same lease, so half a second either way is chance. Who renews later has less of it left: RedLock.net renews after half, the other two after about a third, which leaves time to try again."),
            (Names.KilledConnected, null),
            (Names.KilledNear, null),
            (Names.Requests, Heartbeat),
            (Names.Processor(Names.Redis), "A lock is only prolonged. An election also tells each renewal to all who watch, and has a heartbeat of its members."),
            (Names.Memory(Names.Redis), Members)),
        new(Names.Postgres, [Names.Lock, Names.ToldLock],
            (Names.Resigned, Term),
            (Names.Killed, Ends),
            (Names.Requests, $"It waits without a word, and does not notice a connection that was cut in silence. {Heartbeat}"),
            (Names.Processor(Names.Postgres), "It does next to nothing while it holds a lock, and so notices a connection that was cut in silence late or never. Here a leader proves again and again that it still leads."),
            (Names.Memory(Names.Postgres), Members)),
        new(Names.Postgres, [Names.BareLock],
            (Names.Resigned, Term),
            (Names.Killed, Ends),
            (Names.KilledOfMany, "There one statement takes 2,000 locks and writes nothing. Here 2,000 terms are committed, and each leader is told of its own."))
        {
            Title = "PostgreSQL, beside the least it can take",
        },
        new(Names.Job, [Names.Quartz, Names.Hangfire], (Names.Resigned, Job), (Names.Killed, Job)),
        new(Names.Kubernetes, [Names.LeaderElector],
            (Names.Resigned, "Here the Lease is given back and then taken, which are two writes."),
            (Names.Killed, "Both wait for a lease from the last renewal that they saw: the moment of the kill decides."),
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
