using System.Globalization;

namespace AspireElection.Benchmarks.Report;

/// <summary>Formats all results of a benchmark run as a Markdown report.</summary>
internal static class RunReport
{
    private static readonly string[] s_headers =
        ["figure", "unit", "rounds:", "median:", "p5–p95:", "worst:", "compared with", "ratio:"];

    public static string Page(Findings findings)
    {
        var (machine, startedAt) =
            (findings.Machine, findings.Began.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture));
        var lines = new List<string>
        {
            string.Create(
                CultureInfo.InvariantCulture,
                $"{(findings.Quick ? "Quick run" : "Run")} of {startedAt}, {findings.Seconds / 60:0.#} min, commit " +
                $"{machine.Commit}: {machine.Cores} cores, {machine.Memory:0} GB, {machine.System}, Linux " +
                $"{machine.Kernel}, .NET " +
                $"{machine.DotNet}{string.Concat(machine.Servers.Select(s => $", {s.Key} {s.Value}"))}; " +
                $"load average {machine.LoadBefore:0.0} at the start, {machine.LoadAfter:0.0} at the end."),
            string.Empty,
            TextTable.Of(s_headers, findings.Rows.Select(Cells)),
        };
        AddList(lines, "Not measured", findings.NotMeasured.Select(n => $"{n.Name}: {n.Why}"));
        AddList(lines, "Notes", findings.Notes);
        AddList(lines, "Errors", findings.Broken);
        return string.Join('\n', lines) + '\n';
    }

    private static void AddList(List<string> lines, string title, IEnumerable<string> items)
    {
        var all = items.Select(i => $"- {i.ReplaceLineEndings(" ")}").ToList();
        if (all.Count > 0)
            lines.AddRange(["", $"### {title}", "", .. all]);
    }

    /// <summary>
    /// Formats one row of the benchmark report. It includes the number of failed rounds, because those may have been
    /// the slowest.
    /// </summary>
    private static IReadOnlyList<string> Cells(Row row) =>
    [
        row.Figure,
        row.Unit,
        string.Create(
            CultureInfo.InvariantCulture,
            $"{row.Rounds}{(row.Failed > 0 ? $" (+{row.Failed} failed)" : string.Empty)}"),
        Numbers.Text(row.Median),
        $"{Numbers.Text(row.P5)}–{Numbers.Text(row.P95)}",
        Numbers.Text(row.Worst),
        row.Peer ?? string.Empty,
        Numbers.Text(row.Ratio),
    ];
}
