namespace AspireElection.Benchmarks.Parts;

/// <summary>One part of a benchmark run, such as the handovers.</summary>
internal interface IPart
{
    /// <summary>The name that selects this part in <c>--only</c>.</summary>
    string Name { get; }

    /// <summary>
    /// Whether <c>--quick</c> includes this part. It then measures only the figures that have a baseline, in a few
    /// seconds (see <see cref="Run.Quick"/>).
    /// </summary>
    bool IsQuick => false;

    /// <summary>
    /// Estimates the duration with the default number of rounds. It is used for progress only, not as a timeout.
    /// </summary>
    TimeSpan Estimate(Run run);

    /// <summary>
    /// Measures and adds each figure to the run as it completes, so a later failure does not discard it. A failed round
    /// is counted in <see cref="Report.Figure.Failed"/>. If the whole part fails, the failure is reported and the run
    /// continues.
    /// </summary>
    Task MeasureAsync(Run run);
}
