using Xunit.v3;

namespace AspireElection.Tests;

/// <summary>
/// Marks tests that use <c>TimingBounds</c>. Their own suite checks their behavior, and the timing suite runs
/// them again with the bounds enforced.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class AlsoTimedAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("AlsoTimed", "true")];
}
