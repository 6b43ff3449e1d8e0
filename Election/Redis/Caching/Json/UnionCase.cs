using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>A case of a union, which JSON writes in the union's place.</summary>
/// <param name="Get">Reads its value from a union, or returns null if the union has another case.</param>
/// <param name="Type">The case's type.</param>
/// <param name="Contract">The case's contract, if that is known.</param>
internal sealed record UnionCase(Func<object, object?> Get, Type Type, JsonTypeInfo? Contract)
{
    /// <summary>Lists the cases, of which any other kind of contract has none.</summary>
    public static IEnumerable<UnionCase> AllOf(JsonTypeInfo? contract)
    {
        if (contract is not { Kind: JsonTypeInfoKind.Union, UnionDeconstructor: { } deconstruct })
            return [];

        return contract.UnionCases.Select(each =>
            new UnionCase(union => Read(union, each.CaseType), each.CaseType, Contracts.Of(each.CaseType, contract)));

        object? Read(object union, Type wanted)
        {
            var (type, value) = deconstruct(union);
            return type == wanted ? value : null;
        }
    }
}
