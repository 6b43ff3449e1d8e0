namespace AspireElection.Benchmarks.Report;

/// <summary>The statistics of one benchmark figure, and its ratio to a baseline figure of the same run.</summary>
/// <param name="Part">The benchmark part that measured the figure.</param>
/// <param name="Figure">The benchmark figure's name.</param>
/// <param name="Unit">The unit of the measured values.</param>
/// <param name="Rounds">The number of benchmark rounds that succeeded.</param>
/// <param name="Failed">The number of benchmark rounds that failed.</param>
/// <param name="P5">The 5th percentile.</param>
/// <param name="Median">The median.</param>
/// <param name="P95">The 95th percentile.</param>
/// <param name="Worst">The largest measured value.</param>
/// <param name="Peer">The name of the baseline figure that this figure is compared with.</param>
/// <param name="Ratio">
/// The median divided by the baseline's median, or null if the baseline was not measured in this benchmark run.
/// </param>
internal sealed record Row(
    string Part,
    string Figure,
    string Unit,
    int Rounds,
    int Failed,
    double P5,
    double Median,
    double P95,
    double Worst,
    string? Peer,
    double? Ratio)
{
    /// <summary>Returns one row of statistics per benchmark figure, in the order in which they were measured.</summary>
    public static IReadOnlyList<Row> Of(IReadOnlyList<Figure> figures)
    {
        var medians = figures.DistinctBy(f => f.Name).ToDictionary(f => f.Name, f => f.Median);
        return [.. figures.Select(f => new Row(
            f.Part, f.Name, f.Unit, f.Values.Count, f.Failed, RoundToSignificantDigits(f.Quantile(0.05)),
            RoundToSignificantDigits(f.Median), RoundToSignificantDigits(f.Quantile(0.95)),
            RoundToSignificantDigits(f.Quantile(1)), f.Peer,
            f.Peer is { } peer && medians.TryGetValue(peer, out var median) && median > 0
                ? RoundToSignificantDigits(f.Median / median)
                : null))];
    }

    /// <summary>Rounds to four significant digits, which is more than the precision of any measurement.</summary>
    private static double RoundToSignificantDigits(double value) =>
        value == 0 ? 0 : Math.Round(value, (int)Math.Clamp(3 - Math.Floor(Math.Log10(Math.Abs(value))), 0, 12));
}
