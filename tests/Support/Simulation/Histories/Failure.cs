namespace AspireElection.Tests.Histories;

/// <summary>An invariant violation that a checker found in a simulated history.</summary>
/// <param name="Checker">The name of the checker that found the violation.</param>
/// <param name="Message">A description of the violation.</param>
/// <param name="Plan">The nodes and faults of the failed history. Its seed replays the failure.</param>
/// <param name="Lines">The last events of the history.</param>
/// <param name="Hash">A hash of all events of the history.</param>
internal sealed record Failure(string Checker, string Message, Plan Plan, IReadOnlyList<string> Lines, ulong Hash)
{
    /// <summary>Formats the failure for test output.</summary>
    public string Text() => string.Join(
        Environment.NewLine,
        [
            $"{Checker}: {Message}",
            $"in {Plan}",
            "faults:",
            .. Plan.Faults.Select(f => "  " + f),
            "nodes:",
            .. Plan.Nodes.Select((n, i) => $"  {i}: {n}"),
            "the last events:",
            .. Lines.TakeLast(400),
        ]);
}
