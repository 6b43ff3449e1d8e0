using Xunit.v3;

namespace AspireElection;

/// <summary>
/// Runs tests only in the third tier, <c>./test all</c>: benchmarks, mutants, long simulations and load. Takes
/// precedence over <see cref="IntegrationTierAttribute"/>.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class FullTierAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Run", "all")];
}
