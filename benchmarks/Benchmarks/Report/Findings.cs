using System.Text.Json.Serialization;

namespace AspireElection.Benchmarks.Report;

/// <summary>The results of one benchmark run. The property names are stored in <c>committed.json</c>.</summary>
/// <param name="Quick">Whether the benchmark ran with <c>--quick</c>.</param>
/// <param name="Rounds">The requested number of rounds per measurement.</param>
/// <param name="Began">The start time of the benchmark run, in UTC.</param>
/// <param name="Seconds">The duration of the benchmark run.</param>
/// <param name="Machine">The machine that the benchmark ran on.</param>
/// <param name="Rows">The measured figures.</param>
/// <param name="NotMeasured">The figures that could not be measured, with the reasons.</param>
/// <param name="Broken">The errors and invariant violations that were observed.</param>
/// <param name="Notes">Notes for the reader, such as benchmark rounds that failed.</param>
internal sealed record Findings(
    bool Quick,
    int Rounds,
    DateTimeOffset Began,
    double Seconds,
    Machine Machine,
    IReadOnlyList<Row> Rows,
    IReadOnlyList<NotMeasured> NotMeasured,
    IReadOnlyList<string> Broken,
    [property: JsonPropertyName("told")] IReadOnlyList<string> Notes)
{
    /// <summary>The benchmark parts whose figures come from a separate run.</summary>
    public IReadOnlyList<PartRun> PartRuns { get; init; } = [];

    /// <summary>Each figure's ratio to its baseline figure.</summary>
    [JsonIgnore]
    public IReadOnlyDictionary<string, double> Ratios =>
        Rows.Where(r => r.Ratio is not null).DistinctBy(r => r.Figure).ToDictionary(r => r.Figure, r => r.Ratio!.Value);

    /// <summary>Returns the statistics of a figure, or null if it was not measured.</summary>
    public Row? Find(string figure) => Rows.FirstOrDefault(row => row.Figure == figure);

    /// <summary>Returns a sentence that names the commits on which the figures of a table were measured.</summary>
    public string Caption(IEnumerable<string> figures)
    {
        var commits = figures.Select(Find).OfType<Row>().Select(CommitOf).Distinct().ToList();
        return commits.Count switch
        {
            0 => "Not measured.",
            1 => $"Measured on commit {commits[0]}.",
            _ => $"Measured on commits {string.Join(", ", commits[..^1])} and {commits[^1]}.",
        };
    }

    /// <summary>Replaces the results of the given benchmark parts with those from a later run.</summary>
    /// <exception cref="FormatException">The later run did not measure one of the benchmark parts.</exception>
    public Findings With(Findings later, IReadOnlyList<string> parts)
    {
        if (parts.FirstOrDefault(p => !later.Rows.Any(r => r.Part == p)) is { } missing)
            throw new FormatException(
                $"--only {missing}: the last partial run did not measure this part; " +
                $"first run ./run bench --only {missing}");
        var rows = Rows.Select(r => r.Part).Concat(parts).Distinct()
            .SelectMany(p => (parts.Contains(p) ? later : this).Rows.Where(r => r.Part == p));
        return this with
        {
            Rows = [.. rows],
            PartRuns =
            [
                .. PartRuns.Where(run => !parts.Contains(run.Part)),
                .. parts.Distinct().Select(part => new PartRun(part, later.Began, later.Machine)),
            ],
            NotMeasured =
            [
                .. NotMeasured.Where(n => !parts.Contains(n.Part)),
                .. later.NotMeasured.Where(n => parts.Contains(n.Part)),
            ],
            Broken = [.. Broken.Where(b => !BelongsTo(parts, b)), .. later.Broken.Where(b => BelongsTo(parts, b))],
            Notes = [.. Notes.Where(n => !BelongsTo(parts, n)), .. later.Notes.Where(n => BelongsTo(parts, n))],
        };
    }

    private string CommitOf(Row row) =>
        PartRuns.FirstOrDefault(run => run.Part == row.Part)?.Machine.Commit ?? Machine.Commit;

    private static bool BelongsTo(IReadOnlyList<string> parts, string message) =>
        parts.Any(p => message.StartsWith($"{p}: ", StringComparison.Ordinal));
}
