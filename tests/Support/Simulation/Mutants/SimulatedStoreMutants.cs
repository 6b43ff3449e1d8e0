namespace AspireElection.Tests.Mutants;

/// <summary>Defects in the parts of the Redis, etcd and file stores that the simulation runs.</summary>
internal static class SimulatedStoreMutants
{
    private const string Scripts = "Redis/Scripts/";
    private const string EtcdQueueEntry = "Etcd/Waiting/EtcdQueueEntry.cs";

    public static IReadOnlyList<Mutant> Redis { get; } =
    [
        new("renewal does not compare the term", "a former leader extends the current leader's lease",
            new Edit(
                Scripts + "Renew.lua",
                "redis.call('GET', lease_key) ~= token .. ':' .. candidate",
                "not redis.call('GET', lease_key)")),
        new("release compares only the node ID", "a release from one incarnation of a node frees the lease of another",
            new Edit(
                Scripts + "Handover.lua",
                "redis.call('GET', lease_key) ~= token .. ':' .. candidate",
                "string.match(redis.call('GET', lease_key) or '', ':([^#]*)') ~= string.match(candidate, '^[^#]*')")),
        new("fencing token from a wiped counter", "the counter restarts at 1",
            new Edit(
                Scripts + "Acquire.lua",
                "math.max(stored + 1, fenced + 1, tonumber(highest_seen) + 1, tonumber(orphan) + 1, now)",
                "stored + 1")),
        new(
            "known terms are ignored after a wipe",
            "a wiped store grants the lease during the previous leader's trust window",
            new Edit(Scripts + "Acquire.lua", "known_terms_ended = false", "known_terms_ended = true")),
        new("trust window anchored at the grant's arrival", "the server counts from the request",
            new Edit(
                "Redis/Waiting/RedisQueueEntry.cs",
                "new Grant(term, sentAt)",
                "new Grant(term, clock.GetTimestamp())")),
        new("candidates wait twice for an expired lease", "the failover takes one lease duration longer than necessary",
            new Edit(
                "Redis/Waiting/AcquireSchedule.cs",
                "AcquireWindow(endsAt +",
                "AcquireWindow(endsAt + candidacy.LeaseDuration.ToTicksOf(clock) +")),
    ];

    public static IReadOnlyList<Mutant> Etcd { get; } =
    [
        new(
            "a keep-alive alone counts as a renewal",
            "the key may have been deleted while its etcd lease is still alive",
            new Edit(
                "Etcd/Leading/HeldLease.cs", "response.KeyOf(0).Created == _record.Created", "response.SentAt > 0")),
        new("fencing token from a wiped server", "the server's revisions restart at 1",
            new Edit(
                EtcdQueueEntry,
                "FencingToken.Next(snapshot.First!.TokenAfter(snapshot.Term) - 1, candidacy.HighestToken, " +
                "client.Time.Microseconds);",
                "snapshot.First!.TokenAfter(snapshot.Term);")),
        new(
            "a missing lease counts as free",
            "a wiped server grants the lease during the previous leader's trust window",
            new Edit("Etcd/Waiting/QueueHead.cs", "is { } until)", "is { } until && until < 0)")),
        new(
            "a designated successor leads without confirming its etcd lease",
            "the etcd lease may have expired while the notification was in flight",
            new Edit(
                EtcdQueueEntry,
                "_renewedAt = renewedAt ?? throw CreateLeaseLostError();",
                "_renewedAt = clock.GetTimestamp();")),
    ];

    public static IReadOnlyList<Mutant> Files { get; } =
    [
        // A renewal makes a similar check, but no history can detect its removal, because the trust window has ended by
        // then. TermFilesTests covers the race between the two.
        new(
            "a new term starts without rereading the previous one",
            "the previous term may have been renewed in the meantime",
            new Edit("Core/Stores/Files/TermFiles.cs", "if (!unchanged ||", "if (")),
    ];
}
