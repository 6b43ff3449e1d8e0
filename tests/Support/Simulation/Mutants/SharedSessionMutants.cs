namespace AspireElection.Tests.Mutants;

/// <summary>Defects in the PostgreSQL code that shares sessions between elections, which the simulation runs.</summary>
internal static class SharedSessionMutants
{
    private const string Folder = "Postgres/Leases/";
    private const string HeldLeases = Folder + "HeldLeases.cs";
    private const string HolderWatches = Folder + "HolderWatches.cs";
    private const string LeaseKeeper = Folder + "LeaseKeeper.cs";
    private const string LeaseQueue = Folder + "LeaseQueue.cs";
    private const string SessionWorker = Folder + "SessionWorker.cs";

    public static IReadOnlyList<Mutant> All { get; } =
    [
        new(
            "the leases of a lost session are still renewed",
            "their locks are gone, and a heartbeat on the next session does not confirm them",
            new Edit(HeldLeases, "lost = [.. _held.Values];", "lost = [];")),
        new(
            "a completed heartbeat confirms later renewals",
            "a heartbeat proves nothing about the time after it was sent",
            new Edit(HeldLeases, "_heartbeat = null; return completion", "return completion")),
        new("trust window anchored at the acquire response", "the server counts from the request",
            new Edit(
                SessionWorker, "Grant(due[i], acquired, anchor)", "Grant(due[i], acquired, clock.GetTimestamp())")),
        new(
            "a grant from a wiped server is accepted while the previous term is live",
            "a candidate that has observed a live term acquires the lease anyway",
            new Edit(
                "Core/Stores/Contracts/Leases/Candidacy.cs",
                "? (oldest.Leader!.Term, oldest.EndsAt)",
                "? (0, oldest.EndsAt)")),
        new(
            "no wait after a session has ended or the server has restarted",
            "the locks are gone, but the previous leaders' trust windows are still open",
            new Edit(LeaseQueue, "clock.After(unexpired.MaxRemaining)", "clock.GetTimestamp()")),
        new(
            "a renewal that was not recorded counts",
            "a successor waits only for the last recorded renewal",
            new Edit(
                SessionWorker,
                "completion.TrySetException(errors.Unavailable(exception))",
                "completion.TrySetResult(RenewAnswer.Renewed)")),
        new(
            "a step of the server's clock is trusted",
            "the last renewal of a partitioned leader appears to have expired",
            new Edit(SessionWorker, "serverClock.TrustedTime", "long.MaxValue")),
        new(
            "a step of the server's clock is trusted once it has been seen",
            "the renewals from before the step are still valid",
            new Edit(Folder + "ServerClock.cs", "now) < _longestLease", "now) < TimeSpan.Zero")),
        new(
            "a candidate always waits for a whole lease duration",
            "a frozen leader is replaced after two lease durations",
            new Edit(SessionWorker, "serverClock.TrustedTime", "0")),
        new(
            "leaders are not notified of a lost session",
            "a leader without a lock detects the loss only at its next renewal",
            new Edit(LeaseKeeper, "lost.ForEach(s => s.NotifyLeader());", string.Empty)),
        new("the end of a holder's session wakes no waiter", "a killed leader has no successor",
            new Edit(
                HolderWatches,
                "queues.RetryNow(queue.Election)",
                "queues.ScheduleRetry(queue, new AcquireResult.Outranked(10_000, 0))")),
        new(
            "release notifications are ignored",
            "if the holder's session keeps other leases, only the next wait detects the release",
            new Edit(LeaseKeeper, "Post(() => _queues.RetryNow(election))", "Post(() => { })")),
    ];
}
