namespace AspireElection.Benchmarks.Report;

/// <summary>
/// Compares a figure's ratio to its peer with the committed ratio. Unlike absolute times, ratios within a run are
/// comparable across machines.
/// </summary>
/// <param name="Figure">The figure's name.</param>
/// <param name="Committed">The committed ratio, or null if there is none.</param>
/// <param name="Measured">The ratio in this run, or null if the figure or its peer was not measured.</param>
internal sealed record Comparison(string Figure, double? Committed, double? Measured)
{
    /// <summary>
    /// A ratio that exceeds the committed one by more than this factor is a regression rather than noise.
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

    /// <summary>Compares every ratio that is committed or was measured, using the best of its measurements.</summary>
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
