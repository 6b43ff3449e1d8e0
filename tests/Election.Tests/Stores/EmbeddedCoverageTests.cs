namespace AspireElection.Tests.Stores;

public sealed class EmbeddedCoverageTests
{
    [Fact]
    public void Every_embedded_store_has_a_conformance_suite_subclass() =>
        Assert.Empty(ConformanceCoverage.FindUntested(GetType().Assembly).Intersect(ConformanceCoverage.Embedded));
}
