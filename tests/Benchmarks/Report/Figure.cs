namespace AspireElection.Benchmarks.Report;

/// <summary>The values of one measurement over several rounds.</summary>
/// <param name="Name">The figure's name, which is unique within a run and the same in quick and full runs.</param>
/// <param name="Unit">The unit of the values.</param>
/// <param name="Values">One value for each round that succeeded.</param>
internal sealed record Figure(string Name, string Unit, IReadOnlyList<double> Values)
{
    /// <summary>The benchmark part that measured the figure. The run sets it.</summary>
    public string Part { get; init; } = string.Empty;

    /// <summary>The number of rounds that failed.</summary>
    public int Failed { get; init; }

    /// <summary>The name of the figure of the same run that this one is compared with.</summary>
    public string? Peer { get; init; }

    public double Median => Quantile(0.5);

    /// <summary>Returns a quantile of the values, from 0 (the minimum) to 1 (the maximum).</summary>
    public double Quantile(double fraction)
    {
        var sorted = Values.Order().ToList();
        return sorted[(int)Math.Round((sorted.Count - 1) * fraction)];
    }
}
