using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>The type of an instance, and the contract of the member that holds it.</summary>
internal readonly record struct TypeUse(Type Actual, JsonTypeInfo? Declared);

/// <summary>Finds the contracts of a value's parts. Null means that JSON's view of a part is unknown.</summary>
internal static class Contracts
{
    /// <summary>Returns the contract that the options of another contract have for a type.</summary>
    public static JsonTypeInfo? Of(Type? type, JsonTypeInfo? outer) =>
        type is not null && outer is not null && outer.Options.TryGetTypeInfo(type, out var found) ? found : null;

    /// <summary>Returns null if the property's own converter writes it.</summary>
    public static JsonTypeInfo? Of(JsonPropertyInfo property, JsonTypeInfo owner) =>
        property.CustomConverter is null ? Of(property.PropertyType, owner) : null;

    /// <summary>Gives an enum the property's own converter, so that its JSON can be determined.</summary>
    public static JsonTypeInfo? WithEnumConverter(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var type = property.PropertyType;
        if (property.CustomConverter is not { } converter || !(Nullable.GetUnderlyingType(type) ?? type).IsEnum)
            return Of(property, owner);

        var options = new JsonSerializerOptions(owner.Options);
        options.Converters.Insert(0, converter);
        return DeferredSequences.OrNull(() =>
        {
            options.MakeReadOnly();
            return options.GetTypeInfo(type);
        });
    }

    /// <summary>Returns the contract that writes an instance of a nullable or a polymorphic type.</summary>
    public static JsonTypeInfo? Narrow(JsonTypeInfo? declared, Type actual)
    {
        if (declared is null || declared.Type == actual)
            return declared;

        return declared.PolymorphismOptions is null ? WithoutNullable(declared) : Of(actual, declared) ?? declared;
    }

    /// <summary>Returns the contract of a nullable type's value, unless a converter writes that.</summary>
    public static JsonTypeInfo WithoutNullable(JsonTypeInfo contract)
    {
        if (Of(Nullable.GetUnderlyingType(contract.Type), contract) is not { } underlying)
            return contract;

        // A nullable type has the kind of its value, except for a union.
        return contract.Kind != JsonTypeInfoKind.None || underlying.Kind == JsonTypeInfoKind.Union
            ? underlying
            : contract;
    }
}
