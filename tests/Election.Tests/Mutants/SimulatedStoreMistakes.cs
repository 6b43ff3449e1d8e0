namespace AspireElection.Tests.Mutants;

/// <summary>
/// What stores get wrong between their servers and their waiters, put into the code that the simulation runs.
/// </summary>
internal static class SimulatedStoreMistakes
{
    private const string Scripts = "Redis/Scripts/";
    private const string Exact = "if redis.call('GET', seat) ~= token .. ':' .. me then return 0 end";
    private const string Terms = "Core/Stores/File/TermFiles.cs";

    public static IReadOnlyList<Mistake> OfRedis { get; } =
    [
        new("renew without comparing the term", "whoever leads is kept by whoever led",
            new Edit(Scripts + "Renew.lua", Exact, "if not redis.call('GET', seat) then return 0 end")),
        new("release by node only", "a restarted node gives back what its past life does not hold",
            new Edit(
                Scripts + "HandOver.lua",
                Exact,
                "if string.match(redis.call('GET', seat) or '', ':([^#]*)') ~= " +
                "string.match(me, '^[^#]*') then return 0 end")),
        new("token from a wiped counter", "it begins at 1 again",
            new Edit(
                Scripts + "Acquire.lua",
                "math.max(stored + 1, fenced + 1, tonumber(seen) + 1, tonumber(orphan) + 1, now)",
                "stored + 1")),
        new("a known term forgotten over a wipe", "a wiped store hands out a seat that somebody still trusts in",
            new Edit(Scripts + "Acquire.lua", "then over = false end", "then over = true end")),
        new("trust counted from the arrival of the grant", "the server counts from the request",
            new Edit(
                "Redis/Waiting/RedisQueueEntry.cs",
                "new Grant(term, sentAt)",
                "new Grant(term, clock.GetTimestamp())")),
        new("an ended lease waited for a second time", "nobody leads for a lease longer than need be",
            new Edit(
                "Redis/Waiting/AcquireSchedule.cs",
                "Prospect(endsAt + ",
                "Prospect(endsAt + candidacy.LeaseDuration.ToTicksOf(clock) + ")),
    ];

    public static IReadOnlyList<Mistake> OfEtcd { get; } =
    [
        new("a kept lease is a held seat", "the key of a lease that is kept may have been deleted",
            new Edit("Etcd/Leading/HeldLease.cs", "look.KeyOf(0).Created == _record.Created", "look.SentAt > 0")),
        new("token from a wiped server", "its revisions begin at 1 again",
            new Edit(
                "Etcd/Waiting/EtcdQueueEntry.cs",
                "var token = FencingToken.Next(look.First!.TokenAfter(look.Term) - 1, candidacy.HighestToken, " +
                "calls.Time.Microseconds);",
                "var token = look.First!.TokenAfter(look.Term);")),
        new("an empty seat is a free one", "a wiped server hands out a seat that somebody trusts in",
            new Edit("Etcd/Waiting/QueueHead.cs", "is { } until)", "is { } until && until < 0)")),
        new("who is named leads", "its lease may have ended while the news of it were on their way",
            new Edit(
                "Etcd/Waiting/EtcdQueueEntry.cs",
                "_keptAt = keptAt ?? throw LeaseLost();",
                "_keptAt = clock.GetTimestamp();")),
    ];

    public static IReadOnlyList<Mistake> OfFiles { get; } =
    [
        // Who renews looks as well. No history sees that: by then its trust has ended. TermFilesTests have the two
        // race.
        new("who begins a term looks at nothing", "the last one was renewed meanwhile",
            new Edit(Terms, "if (!unchanged || ", "if (")),
    ];
}
