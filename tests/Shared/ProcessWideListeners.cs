namespace AspireElection.Tests;

/// <summary>
/// Tests that cannot share the process with other tests: their listeners collect the gauges of every candidate,
/// including the single-threaded simulated ones, or assert on spans that carry no tag to identify the test.
/// </summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class ProcessWideListeners
{
    public const string Name = "process-wide listeners";
}
