using Xunit.v3;

namespace AspireElection;

/// <summary>Assigns tests to the suite of the resource that they need, as the trait <c>Suite</c>.</summary>
/// <remarks>
/// The trait <c>Run</c> names the smallest command besides <c>dotnet test</c> that includes the suite:
/// <c>./test integration</c> or <c>./test all</c>.
/// </remarks>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class SuiteAttribute(TestSuite suite) : Attribute, ITraitAttribute
{
    public TestSuite Suite => suite;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => suite switch
    {
        TestSuite.Smoke => [Name],
        TestSuite.Timing or TestSuite.Histories or TestSuite.Mutants => [Name, new("Run", "all")],
        _ => [Name, new("Run", "integration")],
    };

    private KeyValuePair<string, string> Name => new("Suite", suite.ToString().ToLowerInvariant());
}
