namespace AspireElection.Benchmarks.Report;

/// <summary>A measurement that was skipped. The property names are stored in <c>committed.json</c>.</summary>
/// <param name="Part">The benchmark part that skipped the measurement.</param>
/// <param name="Name">The name of the figure or of the compared library.</param>
/// <param name="Why">The reason for skipping the measurement, for display.</param>
internal sealed record NotMeasured(string Part, string Name, string Why);
