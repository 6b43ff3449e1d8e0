using Xunit.v3;

namespace AspireElection;

/// <summary>
/// Puts tests into the second tier, <c>./test integration</c>: they need a server, a browser or another tool besides
/// the SDK, or are too slow for <c>dotnet test</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class IntegrationTierAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Run", "integration")];
}
