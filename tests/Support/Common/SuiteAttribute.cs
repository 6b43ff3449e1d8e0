using Xunit.v3;

namespace AspireElection.Tests;

/// <summary>Assigns tests to the suite of the resource that they need, as the trait <c>Suite</c>.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class SuiteAttribute(TestSuite suite) : Attribute, ITraitAttribute
{
    public TestSuite Suite => suite;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new("Suite", suite.ToString().ToLowerInvariant())];
}
