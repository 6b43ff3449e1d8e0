using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Finds a property that this build always writes, but that some JSON lacks.</summary>
/// <remarks>It only reads the contract, because a modified copy would lose the application's changes to it.</remarks>
internal sealed class CompletenessCheck(JsonSerializerOptions options)
{
    private readonly Dictionary<Type, JsonTypeInfo> _contracts = [];
    private readonly Dictionary<JsonTypeInfo, Dictionary<string, Expected>> _properties = [];

    public static string? FindMissing(ReadOnlyMemory<byte> json, JsonTypeInfo contract)
    {
        using var document = JsonDocument.Parse(json, new() { MaxDepth = contract.Options.MaxDepth });
        return new CompletenessCheck(contract.Options).Check(document.RootElement, contract);
    }

    private static Type? FindDerivedType(JsonElement json, JsonPolymorphismOptions? polymorphism)
    {
        if (polymorphism is null || !json.TryGetProperty(polymorphism.TypeDiscriminatorPropertyName, out var name))
            return null;

        object discriminator = name.ValueKind == JsonValueKind.Number ? name.GetInt32() : name.ToString();
        return polymorphism.DerivedTypes.FirstOrDefault(type => discriminator.Equals(type.TypeDiscriminator))
            .DerivedType;
    }

    private string? Check(JsonElement json, Type type) =>
        json.ValueKind is JsonValueKind.Object or JsonValueKind.Array ? Check(json, ContractOf(type)) : null;

    private string? Check(JsonElement json, JsonTypeInfo contract)
    {
        if (json.ValueKind == JsonValueKind.Array && contract.Kind == JsonTypeInfoKind.Enumerable)
            return CheckItems(json.EnumerateArray(), contract);

        if (json.ValueKind != JsonValueKind.Object)
            return null;

        if (options.ReferenceHandler is not null && json.TryGetProperty("$ref", out _))
            return null;

        if (FindDerivedType(json, contract.PolymorphismOptions) is { } derived)
            contract = ContractOf(derived);

        return contract.Kind switch
        {
            JsonTypeInfoKind.Object => CheckObject(json, contract),
            JsonTypeInfoKind.Dictionary => CheckItems(json.EnumerateObject().Select(entry => entry.Value), contract),
            JsonTypeInfoKind.Enumerable when json.TryGetProperty("$values", out var items) => Check(items, contract),
            _ => null,
        };
    }

    private string? CheckItems(IEnumerable<JsonElement> items, JsonTypeInfo contract) =>
        items.Select(item => Check(item, contract.ElementType!)).FirstOrDefault(missing => missing is not null);

    private string? CheckObject(JsonElement json, JsonTypeInfo contract)
    {
        var properties = PropertiesOf(contract);
        Span<bool> isPresent = stackalloc bool[properties.Count];
        foreach (var member in json.EnumerateObject())
        {
            if (!properties.TryGetValue(member.Name, out var expected))
                continue;

            isPresent[expected.Index] = true;
            var property = expected.Property;
            if (property.CustomConverter is null && Check(member.Value, property.PropertyType) is { } missing)
                return missing;
        }

        foreach (var expected in properties.Values)
        {
            if (expected.IsRequired && !isPresent[expected.Index])
                return $"{Members.NameOf(contract.Type)}.{Members.NameOf(expected.Property)}";
        }

        return null;
    }

    private JsonTypeInfo ContractOf(Type type)
    {
        if (_contracts.TryGetValue(type, out var contract))
            return contract;

        contract = options.GetTypeInfo(type);
        if (contract.Kind != JsonTypeInfoKind.None && Nullable.GetUnderlyingType(type) is { } underlying)
            contract = options.GetTypeInfo(underlying);

        return _contracts[type] = contract;
    }

    private Dictionary<string, Expected> PropertiesOf(JsonTypeInfo contract)
    {
        if (_properties.TryGetValue(contract, out var properties))
            return properties;

        properties = new(options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : null);
        foreach (var property in contract.Properties)
        {
            if (property is { Get: not null, IsExtensionData: false } && HoldsData(property, contract))
                properties.TryAdd(property.Name, new(properties.Count, property, IsAlwaysWritten(property)));
        }

        return _properties[contract] = properties;
    }

    private bool HoldsData(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        if (Members.IsAssigned(property))
            return true;

        var handling = property.ObjectCreationHandling ??
            owner.PreferredPropertyObjectCreationHandling ?? options.PreferredObjectCreationHandling;
        var hasSetter = property.AttributeProvider is PropertyInfo { CanWrite: true };
        return handling == JsonObjectCreationHandling.Populate || (hasSetter && !options.IgnoreReadOnlyProperties);
    }

    private bool IsAlwaysWritten(JsonPropertyInfo property)
    {
        var condition = Members.IgnoreCondition(property.AttributeProvider);
        if (condition is null && property.ShouldSerialize is not null)
            return false;

        var type = property.PropertyType;
        return (condition ?? options.DefaultIgnoreCondition) switch
        {
            JsonIgnoreCondition.Never => true,
            JsonIgnoreCondition.WhenWritingNull => type.IsValueType && Nullable.GetUnderlyingType(type) is null,
            _ => false,
        };
    }

    private sealed record Expected(int Index, JsonPropertyInfo Property, bool IsRequired);
}
