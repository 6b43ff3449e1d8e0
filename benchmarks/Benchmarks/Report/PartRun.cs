namespace AspireElection.Benchmarks.Report;

/// <summary>A separate run of one benchmark part. The property names are stored in <c>committed.json</c>.</summary>
/// <param name="Part">The benchmark part.</param>
/// <param name="Began">The start time of the run, in UTC.</param>
/// <param name="Machine">The machine and the commit.</param>
internal sealed record PartRun(string Part, DateTimeOffset Began, Machine Machine);
