using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>A member that may lead to an enum or a <see cref="JsonNode"/>.</summary>
/// <param name="Get">Reads it from its owner.</param>
/// <param name="Name">Its name in JSON in lowercase, or null if it has none, like the case of a union.</param>
/// <param name="Contract">Its contract, if that is known.</param>
/// <param name="IsParsed">False if a reader computes it.</param>
internal sealed record SurveyRoute(Func<object, object?> Get, string? Name, JsonTypeInfo? Contract, bool IsParsed);

/// <summary>The parts of one type that may lead to an enum or a <see cref="JsonNode"/>.</summary>
internal sealed record SurveyParts(SurveyRoute[] Members, bool HasItems, JsonTypeInfo? Keys, JsonTypeInfo? Items);

/// <summary>Lists the parts that <see cref="ValueSurvey"/> must visit, so that it skips all other data.</summary>
internal sealed class SurveyRoutes
{
    private readonly ConcurrentDictionary<TypeUse, SurveyParts> _parts = new();

    public SurveyParts Of(Type actual, JsonTypeInfo? declared) =>
        _parts.GetOrAdd(new(actual, declared), static key => Find(Members.WithoutProxy(key.Actual), key.Declared));

    private static SurveyParts Find(Type type, JsonTypeInfo? declared)
    {
        if (Members.ToArrayOfMemory(type) is { } toArray)
        {
            var array = new SurveyRoute(memory => toArray.Invoke(memory, null), null, Contract: null, IsParsed: true);
            return new([array], HasItems: false, Keys: null, Items: null);
        }

        var contract = declared?.Type == typeof(object)
            ? Contracts.Of(type, declared)
            : Contracts.Narrow(declared, type);
        if (contract is null or { Kind: JsonTypeInfoKind.None })
        {
            // A converter may write any field as a number.
            var fields = Members.FieldsOf(type)
                .Where(field => MayMatter(field.FieldType, contract: null, []))
                .Select(field => new SurveyRoute(field.GetValue, Name: null, Contract: null, IsParsed: true));
            return new([.. fields], MayMatter(type, contract: null, []), Keys: null, Items: null);
        }

        var properties =
            from property in contract.Properties
            where property is { Get: not null, IsExtensionData: false }
            let inner = ContractOf(property, contract)
            where MayMatter(property.PropertyType, inner, [])
            select new SurveyRoute(
                property.Get!, property.Name.ToLowerInvariant(), inner, Members.HoldsData(property, contract));
        var cases = UnionCase.AllOf(contract)
            .Select(each => new SurveyRoute(each.Get, Name: null, each.Contract, IsParsed: true));
        return new(
            [.. properties, .. cases],
            HasItems: contract.ElementType is not null && MayMatter(contract.Type, contract, []),
            Contracts.Of(contract.KeyType, contract),
            Contracts.Of(contract.ElementType, contract));
    }

    /// <summary>Gives an enum the property's own converter, so that its JSON can be determined.</summary>
    private static JsonTypeInfo? ContractOf(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var type = property.PropertyType;
        if (property.CustomConverter is not { } converter || !(Nullable.GetUnderlyingType(type) ?? type).IsEnum)
            return Contracts.Of(property, owner);

        var options = new JsonSerializerOptions(owner.Options);
        options.Converters.Insert(0, converter);
        return DeferredSequences.OrNull(() =>
        {
            options.MakeReadOnly();
            return options.GetTypeInfo(type);
        });
    }

    private static bool MayMatter(Type? declared, JsonTypeInfo? contract, HashSet<JsonTypeInfo> seen)
    {
        if (declared is null)
            return false;

        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (type.IsEnum || type == typeof(object) || type.IsAssignableTo(typeof(JsonNode)))
            return true;

        contract = Contracts.Narrow(contract, type);
        if (contract is null or { Kind: JsonTypeInfoKind.None })
        {
            return type.IsArray
                ? MayMatter(type.GetElementType(), contract: null, seen)
                : type.IsGenericType || type.IsInterface || !Members.IsSystem(type);
        }

        if (!seen.Add(contract))
            return false;

        return contract.PolymorphismOptions is not null ||
            UnionCase.AllOf(contract).Any(each => MayMatter(each.Type, each.Contract, seen)) ||
            MayMatter(contract.KeyType, Contracts.Of(contract.KeyType, contract), seen) ||
            MayMatter(contract.ElementType, Contracts.Of(contract.ElementType, contract), seen) ||
            contract.Properties.Any(property =>
                property.Get is not null && MayMatter(property.PropertyType, Contracts.Of(property, contract), seen));
    }
}
