namespace AspireElection.Benchmarks.Parts;

/// <summary>One part of a benchmark run, such as the handovers.</summary>
internal interface IPart
{
    /// <summary>The name that selects this benchmark part in <c>--only</c>.</summary>
    string Name { get; }

    /// <summary>
    /// Whether <c>--quick</c> includes this benchmark part. The part then measures only the figures that have a
    /// baseline, in a few seconds (see <see cref="Run.Quick"/>).
    /// </summary>
    bool IsQuick => false;

    /// <summary>
    /// Estimates how long this benchmark part takes with the default number of rounds. The estimate is used for the
    /// progress display only, not as a timeout.
    /// </summary>
    TimeSpan Estimate(Run run);

    /// <summary>
    /// Adds each figure to the benchmark run as soon as it is measured, so a later failure does not discard it. A
    /// failed round is counted in <see cref="Report.Figure.Failed"/>. If this whole benchmark part fails, the failure
    /// is reported and the run continues.
    /// </summary>
    Task MeasureAsync(Run run);
}
