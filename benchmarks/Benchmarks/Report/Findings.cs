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
    /// <summary>Marks the note of a benchmark part that was taken from a later run.</summary>
    public const string Separately = "measured separately";

    /// <summary>Each figure's ratio to its baseline figure.</summary>
    [JsonIgnore]
    public IReadOnlyDictionary<string, double> Ratios =>
        Rows.Where(r => r.Ratio is not null).DistinctBy(r => r.Figure).ToDictionary(r => r.Figure, r => r.Ratio!.Value);

    /// <summary>
    /// Replaces the results of the given benchmark parts with those from a later run, and adds a note that they were
    /// measured separately.
    /// </summary>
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
            Machine = Machine with
            {
                Servers = Machine.Servers.Concat(later.Machine.Servers).DistinctBy(s => s.Key).ToDictionary(),
            },
            NotMeasured =
            [
                .. NotMeasured.Where(n => !parts.Contains(n.Part)),
                .. later.NotMeasured.Where(n => parts.Contains(n.Part)),
            ],
            Broken = [.. Broken.Where(b => !BelongsTo(parts, b)), .. later.Broken.Where(b => BelongsTo(parts, b))],
            Notes =
            [
                .. Notes.Where(t => !BelongsTo(parts, t)),
                .. later.Notes.Where(t => BelongsTo(parts, t)),
                .. parts.Select(p =>
                    $"{p}: {Separately}, {later.Began:yyyy-MM-dd HH:mm} UTC, commit {later.Machine.Commit}"),
            ],
        };
    }

    private static bool BelongsTo(IReadOnlyList<string> parts, string message) =>
        parts.Any(p => message.StartsWith($"{p}: ", StringComparison.Ordinal));
}
