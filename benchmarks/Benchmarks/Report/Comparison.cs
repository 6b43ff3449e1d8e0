namespace AspireElection.Benchmarks.Report;

/// <summary>
/// Compares a benchmark figure's ratio to its baseline with the committed ratio. Unlike absolute times, ratios within a
/// run are comparable across machines.
/// </summary>
/// <param name="Figure">The benchmark figure's name.</param>
/// <param name="Committed">The figure's committed ratio to its baseline, or null if there is none.</param>
/// <param name="Measured">
/// The figure's ratio to its baseline in this benchmark run, or null if either was not measured.
/// </param>
internal sealed record Comparison(string Figure, double? Committed, double? Measured)
{
    /// <summary>
    /// A figure-to-baseline ratio that exceeds the committed ratio by more than this factor is a regression rather than
    /// noise.
    /// </summary>
    public const double MaxRegressionFactor = 1.5;

    private static readonly string[] s_headers = ["ratio", "committed:", "now:", ""];

    public bool IsWorse => Committed is { } before && Measured is { } now && now > before * MaxRegressionFactor;

    private string Verdict => (Committed, Measured) switch
    {
        (null, _) => "new",
        (_, null) => "not measured",
        _ => IsWorse ? $"✗ more than {Numbers.Text(MaxRegressionFactor)} ×" : "✓",
    };

    /// <summary>
    /// Compares the best measurement of each figure-to-baseline ratio with the committed ratio. Ratios that were only
    /// measured or only committed are included.
    /// </summary>
    public static IReadOnlyList<Comparison> Of(
        IReadOnlyDictionary<string, double> committed, IReadOnlyList<IReadOnlyDictionary<string, double>> measured) =>
    [
        .. measured.SelectMany(m => m.Keys).Concat(committed.Keys).Distinct().Select(figure => new Comparison(
            figure,
            committed.TryGetValue(figure, out var before) ? before : null,
            measured.Where(m => m.ContainsKey(figure)).Select(m => (double?)m[figure]).Min())),
    ];

    public static string Table(IEnumerable<Comparison> all) =>
        TextTable.Of(
            s_headers,
            all.Select(c =>
                (IReadOnlyList<string>)[c.Figure, Numbers.Text(c.Committed), Numbers.Text(c.Measured), c.Verdict]));

    /// <summary>The error message for a regression.</summary>
    public string RegressionMessage =>
        $"{Figure}: {Numbers.Text(Measured)} times its peer, " +
        $"compared with {Numbers.Text(Committed)} in committed.json: a regression of more than 50%";
}
