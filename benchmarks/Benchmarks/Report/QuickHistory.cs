using System.Text.Json.Serialization;

namespace AspireElection.Benchmarks.Report;

/// <summary>The committed figure-to-baseline ratios, and the benchmark run that they come from.</summary>
internal sealed record QuickRatios(
    string Commit, DateTimeOffset Began, Machine Machine, IReadOnlyDictionary<string, double> Ratios);

/// <summary>The <c>--quick</c> benchmark runs of one commit on this machine.</summary>
/// <param name="Commit">The commit that was measured.</param>
/// <param name="Last">The complete results of the latest benchmark run.</param>
/// <param name="Ratios">The figure-to-baseline ratios of each benchmark run, oldest first.</param>
internal sealed record QuickHistory(
    string Commit, Findings Last, IReadOnlyList<IReadOnlyDictionary<string, double>> Ratios)
{
    private const int MaxRuns = 9;

    [JsonIgnore]
    public IReadOnlyDictionary<string, double> Medians =>
        Ratios.SelectMany(r => r.Keys).Distinct().Order(StringComparer.Ordinal).ToDictionary(
            figure => figure,
            figure =>
                Ratios.Where(r => r.ContainsKey(figure)).Select(r => r[figure]).Order().ToList() is var all
                    ? all[all.Count / 2]
                    : 0);

    /// <summary>
    /// Adds a benchmark run to the history, and discards the earlier runs if they measured another commit.
    /// </summary>
    public static QuickHistory Append(
        QuickHistory? previous, Findings run, IReadOnlyDictionary<string, double> ratios) => new(
        run.Machine.Commit,
        run,
        previous is not null && previous.Commit == run.Machine.Commit
            ? [.. previous.Ratios.TakeLast(MaxRuns - 1), ratios]
            : [ratios]);
}
