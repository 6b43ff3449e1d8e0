using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Finds a property that this build always writes, but that some JSON lacks.</summary>
/// <remarks>It only reads the contract, because a modified copy would lose the application's changes to it.</remarks>
internal sealed class CompletenessCheck(JsonSerializerOptions options)
{
    private readonly Dictionary<Type, JsonTypeInfo> _contracts = [];
    private readonly Dictionary<JsonTypeInfo, Properties> _properties = [];

    public static string? FindMissing(ReadOnlyMemory<byte> json, JsonTypeInfo contract)
    {
        contract = Contracts.WithoutNullable(contract);

        // A converter writes the whole value, so the JSON need not be scanned.
        if (contract is { Kind: JsonTypeInfoKind.None, PolymorphismOptions: null })
            return null;

        // A JsonDocument would take several times the JSON's size from the array pool, which retains it.
        var reader = new Utf8JsonReader(json.Span, new JsonReaderOptions { MaxDepth = contract.Options.MaxDepth });
        reader.Read();
        return new CompletenessCheck(contract.Options).Check(ref reader, contract);
    }

    private static bool ReadName(ref Utf8JsonReader json) =>
        json.Read() && json.TokenType == JsonTokenType.PropertyName;

    /// <summary>Reads ahead in a copy of the reader.</summary>
    private static Type? FindDerivedType(Utf8JsonReader json, JsonPolymorphismOptions polymorphism)
    {
        while (ReadName(ref json))
        {
            if (!json.ValueTextEquals(polymorphism.TypeDiscriminatorPropertyName))
            {
                json.Skip();
                continue;
            }

            json.Read();
            object? name = json.TokenType == JsonTokenType.Number ? json.GetInt32() : json.GetString();
            return polymorphism.DerivedTypes.FirstOrDefault(type => Equals(name, type.TypeDiscriminator)).DerivedType;
        }

        return null;
    }

    private string? Check(ref Utf8JsonReader json, Type? type)
    {
        if (type is not null && json.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
            return Check(ref json, ContractOf(type));

        json.Skip();
        return null;
    }

    /// <summary>Moves from a value's first token to its last, unless a property is missing.</summary>
    private string? Check(ref Utf8JsonReader json, JsonTypeInfo contract)
    {
        var polymorphism = json.TokenType == JsonTokenType.StartObject ? contract.PolymorphismOptions : null;
        if (polymorphism is not null && FindDerivedType(json, polymorphism) is { } derived)
            contract = ContractOf(derived);

        switch (json.TokenType, contract.Kind)
        {
            case (JsonTokenType.StartArray, JsonTypeInfoKind.Enumerable):
                return CheckItems(ref json, contract);
            case (JsonTokenType.StartObject, JsonTypeInfoKind.Object):
                return CheckObject(ref json, contract);
            case (JsonTokenType.StartObject, JsonTypeInfoKind.Dictionary):
                return CheckValues(ref json, contract.ElementType);
            case (JsonTokenType.StartObject, JsonTypeInfoKind.Enumerable):
                // The items are in "$values", and the other metadata is scalar.
                return CheckValues(ref json, contract.Type);
            case (JsonTokenType.StartObject or JsonTokenType.StartArray, JsonTypeInfoKind.Union):
                return Check(ref json, FindCase(json, contract));
            default:
                json.Skip();
                return null;
        }
    }

    /// <summary>Reads ahead in a copy of the reader. The serializer rejects JSON that fits several cases.</summary>
    private Type? FindCase(Utf8JsonReader json, JsonTypeInfo union)
    {
        if (union.TypeClassifier is { } classify)
            return classify(ref json);

        var isArray = json.TokenType == JsonTokenType.StartArray;
        var fitting = union.UnionCases.Where(each => Fits(each.CaseType, isArray)).ToList();
        return fitting is [var only] ? only.CaseType : null;
    }

    /// <summary>Whether the JSON of a type can be an array, or else an object.</summary>
    private bool Fits(Type type, bool isArray)
    {
        // Unions can be cases of each other.
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var contract = ContractOf(type);
        return contract.Kind switch
        {
            JsonTypeInfoKind.Enumerable => isArray,
            JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary => !isArray,
            JsonTypeInfoKind.Union => contract.UnionCases.Any(each => Fits(each.CaseType, isArray)),
            _ => false,
        };
    }

    private string? CheckItems(ref Utf8JsonReader json, JsonTypeInfo contract)
    {
        while (json.Read() && json.TokenType != JsonTokenType.EndArray)
        {
            if (Check(ref json, contract.ElementType) is { } missing)
                return missing;
        }

        return null;
    }

    private string? CheckValues(ref Utf8JsonReader json, Type? type)
    {
        while (ReadName(ref json))
        {
            json.Read();
            if (Check(ref json, type) is { } missing)
                return missing;
        }

        return null;
    }

    private string? CheckObject(ref Utf8JsonReader json, JsonTypeInfo contract)
    {
        var properties = PropertiesOf(contract);
        Span<bool> isPresent = stackalloc bool[properties.InOrder.Count];
        var next = 0;
        while (ReadName(ref json))
        {
            // A reference was checked at the object's first occurrence.
            if (options.ReferenceHandler is not null && json.ValueTextEquals("$ref"u8))
                isPresent.Fill(true);

            var expected = properties.Find(ref json, next);
            if (expected is not null)
            {
                isPresent[expected.Index] = true;
                next = expected.Index + 1;
            }

            json.Read();
            if (Check(ref json, expected?.CheckedType) is { } missing)
                return missing;
        }

        foreach (var expected in properties.InOrder)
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

        return _contracts[type] = Contracts.WithoutNullable(options.GetTypeInfo(type));
    }

    private Properties PropertiesOf(JsonTypeInfo contract)
    {
        if (_properties.TryGetValue(contract, out var properties))
            return properties;

        properties = new(options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : null);
        foreach (var property in contract.Properties)
        {
            if (property is { Get: not null, IsExtensionData: false } && Members.HoldsData(property, contract))
                properties.Add(property, IsAlwaysWritten(property));
        }

        return _properties[contract] = properties;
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

    private sealed record Expected(int Index, JsonPropertyInfo Property, bool IsRequired)
    {
        public byte[] Utf8Name { get; } = Encoding.UTF8.GetBytes(Property.Name);

        /// <summary>Null if the property's own converter writes it.</summary>
        public Type? CheckedType { get; } = Property.CustomConverter is null ? Property.PropertyType : null;
    }

    private sealed class Properties(StringComparer? names)
    {
        private readonly Dictionary<string, Expected> _byName = new(names);

        public List<Expected> InOrder { get; } = [];

        public void Add(JsonPropertyInfo property, bool isRequired)
        {
            var expected = new Expected(InOrder.Count, property, isRequired);
            if (_byName.TryAdd(property.Name, expected))
                InOrder.Add(expected);
        }

        /// <summary>The order is usually the contract's, which saves creating and hashing each name.</summary>
        public Expected? Find(ref Utf8JsonReader json, int likelyIndex) =>
            likelyIndex < InOrder.Count && json.ValueTextEquals(InOrder[likelyIndex].Utf8Name)
                ? InOrder[likelyIndex]
                : _byName.GetValueOrDefault(json.GetString()!);
    }
}
