namespace AspireElection.Benchmarks.Report;

/// <summary>The values of one measurement over several benchmark rounds.</summary>
/// <param name="Name">
/// The figure's name, which is unique within a benchmark run and the same in quick and full runs.
/// </param>
/// <param name="Unit">The unit of the measured values.</param>
/// <param name="Values">One value for each benchmark round that succeeded.</param>
internal sealed record Figure(string Name, string Unit, IReadOnlyList<double> Values)
{
    /// <summary>The benchmark part that measured the figure. It is set when the figure is added to the run.</summary>
    public string Part { get; init; } = string.Empty;

    /// <summary>The number of benchmark rounds that failed.</summary>
    public int Failed { get; init; }

    /// <summary>
    /// The name of the baseline figure, from the same benchmark run, that this figure is compared with.
    /// </summary>
    public string? Peer { get; init; }

    public double Median => Quantile(0.5);

    /// <summary>Returns a quantile of the values, from 0 (the minimum) to 1 (the maximum).</summary>
    public double Quantile(double fraction)
    {
        var sorted = Values.Order().ToList();
        return sorted[(int)Math.Round((sorted.Count - 1) * fraction)];
    }
}
