using AspireElection.Tests.Stores;

namespace AspireElection.Tests.Conventions;

/// <summary>
/// Ensures that every public store has a subclass of the conformance suite, so that its contract is tested.
/// </summary>
[Suite(TestSuite.Conformance)]
public sealed class ConformanceCoverageTests
{
    [Fact]
    public void Every_public_store_has_a_conformance_suite_subclass() =>
        Assert.Empty(ConformanceCoverage.FindUntested(GetType().Assembly).Except(ConformanceCoverage.Embedded));
}
