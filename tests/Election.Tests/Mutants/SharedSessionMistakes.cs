namespace AspireElection.Tests.Mutants;

/// <summary>What goes wrong where elections share sessions, put into the code that the simulation runs.</summary>
internal static class SharedSessionMistakes
{
    private const string Folder = "Postgres/Leases/";
    private const string Watches = Folder + "HolderWatches.cs";
    private const string Held = Folder + "HeldSeats.cs";
    private const string Keeper = Folder + "SeatKeeper.cs";
    private const string Turns = Folder + "SeatTurns.cs";
    private const string Line = Folder + "SeatLine.cs";

    public static IReadOnlyList<Mistake> All { get; } =
    [
        new(
            "the seat of a lost session is still renewed",
            "its locks are gone: the heartbeat of the next session says nothing of it",
            new Edit(Held, "lost = [.. _held.Values];\n", "lost = [];\n")),
        new(
            "a heartbeat that was answered renews whoever asks later",
            "its answer says nothing about the time after it was sent",
            new Edit(Held, "            _beat = null;\n            return asked", "            return asked")),
        new("trust counted from the answer that brought the term", "the server counts from the request",
            new Edit(Turns, "lines.Grant(due[i], taken, anchor)", "lines.Grant(due[i], taken, clock.GetTimestamp())")),
        new(
            "a grant over a wiped server is believed although the old one still holds",
            "who knew of a living term takes its seat",
            new Edit("Core/Stores/Candidacy.cs", "? (oldest.Leader!.Term, oldest.EndsAt)", "? (0, oldest.EndsAt)")),
        new("no waiting out of a restart", "the locks are gone, and the old leaders still trust",
            new Edit(Line, "clock.After(last.Left)", "clock.GetTimestamp()")),
        new("the end of a session ends nothing", "a leader without a lock hears of it at its next renewal only",
            new Edit(Keeper, "        lost.ForEach(s => s.TellLeader());\n", "")),
        new("the end of a holder's session wakes nobody", "a killed leader has no successor",
            new Edit(
                Watches,
                "line => lines.TryNow(line.Election)",
                "line => lines.Refuse(line, new TakeAnswer.BetterWait(10_000, 0))")),
        new("what is told is not looked at", "a seat that was given back beside others is found by the next wait",
            new Edit(Keeper, "Post(() => _lines.TryNow(election))", "Post(() => { })")),
    ];
}
