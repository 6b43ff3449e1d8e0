using AspireElection.Tests;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer<ConformanceFirstOrderer>]

namespace AspireElection.Tests;

/// <summary>
/// Starts the conformance classes first. They wait for real leases, which would leave the cores idle at the end of a
/// run. The other classes keep their random order.
/// </summary>
public sealed class ConformanceFirstOrderer : ITestCollectionOrderer
{
    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection
    {
        var shuffled = DefaultTestCollectionOrderer.Instance.OrderTestCollections(testCollections);
        return [.. shuffled.OrderByDescending(collection => IsConformance(collection))];
    }

    private static bool IsConformance(ITestCollection collection) =>
        collection.TestCollectionDisplayName.Contains("Conformance", StringComparison.Ordinal);
}
