using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.Incidents;

namespace AspireElection.Dashboard.FailoverTests;

/// <summary>The results of running all failover tests of an election in sequence. Some may not have run yet.</summary>
internal sealed record Scorecard(string Election, DateTimeOffset At)
{
    public IReadOnlyList<ScoreRow> Rows { get; init; } = [];

    /// <summary>When the last test ended, or null while the tests are running.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    public bool IsComplete => EndedAt is not null;

    /// <summary>The store, the number of polled nodes and the lease duration at the first test, or null.</summary>
    public string? Setup { get; init; }

    public bool HasOverlap => Rows.Any(row => row.HasOverlap == true);

    public int MeasuredCount => Rows.Count(row => row.HasOverlap is not null);

    /// <summary>Claims only what the page has measured, which needs responses from both leaders of a test.</summary>
    public string Verdict
    {
        get
        {
            var total = CommandKind.Faults.Count;
            if (HasOverlap)
                return "Two leaders at the same time";
            if (MeasuredCount == 0)
                return "No test was measured";

            return MeasuredCount == total
                ? $"Never two leaders in {total} tests"
                : $"Never two leaders, but only {MeasuredCount} of {total} tests were measured";
        }
    }

    public string ToMarkdown()
    {
        var rows = Rows.Select(r => $"| {r.Fault} | {r.Gap} | {r.Overlap} | {Markdown.Escape(r.Outcome)} |\n");
        var setup = Setup is null ? "" : $", {Markdown.Escape(Setup)}";
        return $"""
            **{(IsComplete ? Verdict : "The tests are still running")}.**
            Failover tests of {Markdown.Escape(Election)}, {DisplayFormat.Iso(At)}{setup}

            | Fault | Leaderless time (upper bound) | Two leaders | Result |
            |---|---:|---|---|
            {string.Concat(rows)}
            """;
    }
}

/// <summary>The result of one failover test.</summary>
internal sealed record ScoreRow(string Fault, string Outcome)
{
    /// <summary>An upper bound of the leaderless time, which comes from polling the nodes.</summary>
    public string Gap { get; init; } = "–";

    /// <summary>Whether two nodes led at the same time, or null if that was not measured.</summary>
    public bool? HasOverlap { get; init; }

    public string Overlap => HasOverlap switch
    {
        true => "yes",
        false => "never",
        null => "–",
    };
}
