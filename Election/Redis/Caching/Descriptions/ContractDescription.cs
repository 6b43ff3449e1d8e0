using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Describes the types that a contract writes, and compares them with those of another build.</summary>
internal sealed class ContractDescription
{
    /// <summary>Begins the label of a member, and is followed by its name in JSON.</summary>
    public const char MemberMark = '.';

    /// <summary>How far fields are followed behind a converter. A generic type can nest itself endlessly.</summary>
    private const int MaxFieldDepth = 10;

    private readonly Dictionary<TypeUse, int> _indexes = [];
    private readonly Queue<(TypeUse Use, int FieldDepth)> _pending = new();
    private readonly List<TypeDescription> _types = [];
    private readonly bool _ignoresCase;

    public ContractDescription(JsonTypeInfo contract)
    {
        _ignoresCase = contract.Options.PropertyNameCaseInsensitive;
        IndexOf(contract.Type, contract);
        while (_pending.TryDequeue(out var next))
            _types.Add(Describe(next.Use.Actual, next.Use.Declared, next.FieldDepth));

        Text = Convert.ToBase64String(JsonSerializer.SerializeToUtf8Bytes(_types, DescriptionJson.Default.Types));
        Enums = EnumNames.Format(_types);
        HasNodes = _indexes.Keys.Any(use => use.Actual.IsAssignableTo(typeof(JsonNode)));
    }

    /// <summary>The stored form: a JSON array in Base64, whose first type is that of the value.</summary>
    public string Text { get; }

    /// <inheritdoc cref="JsonNotes.Enums"/>
    public string? Enums { get; }

    /// <summary>Whether a value can contain a <see cref="JsonNode"/>.</summary>
    public bool HasNodes { get; }

    /// <summary>Returns what this contract would misread in a value with the given description, or null.</summary>
    /// <remarks>Whether a scalar fits is left to parsing.</remarks>
    public string? FindGap(string text)
    {
        var written = JsonSerializer.Deserialize(Convert.FromBase64String(text), DescriptionJson.Default.Types)!;
        var seen = new HashSet<(int Writer, int Reader)>();
        var pending = new Queue<(int Writer, int Reader)>([(0, 0)]);
        while (pending.TryDequeue(out var pair))
        {
            var writer = written[pair.Writer];
            var reader = _types[pair.Reader];
            if (reader.Enum?.FindMisread(writer.Enum) is { } misread)
                return misread;

            foreach (var (label, part) in reader.Parts.Where(each => each.Value.IsRead))
            {
                var source = FindPart(writer, label);
                if (source is null && part.RequiredAs is not null)
                    return $"The type that wrote the value lacks {part.RequiredAs}.";

                if (source?.Omits is { } omitted && omitted != part.WhenAbsent?.Invoke())
                    return $"The JSON omits {part.RequiredAs} if it is {omitted}, which this build would not restore.";

                if (source is not null && seen.Add((source.Type, part.Type)))
                    pending.Enqueue((source.Type, part.Type));
            }
        }

        return null;
    }

    private PartDescription? FindPart(TypeDescription writer, string label)
    {
        if (writer.Parts.TryGetValue(label, out var part) || !_ignoresCase)
            return part;

        return writer.Parts.FirstOrDefault(each => label.Equals(each.Key, StringComparison.OrdinalIgnoreCase)).Value;
    }

    private int IndexOf(Type type, JsonTypeInfo? contract, int fieldDepth = 0)
    {
        var use = new TypeUse(
            Nullable.GetUnderlyingType(type) ?? type, contract is null ? null : Contracts.WithoutNullable(contract));
        if (_indexes.TryAdd(use, _indexes.Count))
            _pending.Enqueue((use, fieldDepth));

        return _indexes[use];
    }

    private TypeDescription Describe(Type type, JsonTypeInfo? contract, int fieldDepth)
    {
        var parts = new Dictionary<string, PartDescription>();
        if (type.IsEnum)
            return new(parts, EnumDescription.Of(type, contract));

        if (contract is { Kind: not JsonTypeInfoKind.None })
        {
            AddMembers(parts, contract);
            AddUnnamedParts(parts, contract);
        }
        else if (fieldDepth < MaxFieldDepth)
        {
            AddFields(parts, type, fieldDepth + 1);
        }

        return new(parts, Enum: null);
    }

    private void AddMembers(Dictionary<string, PartDescription> parts, JsonTypeInfo contract)
    {
        var omitted = new OmittedValues(contract);
        foreach (var property in contract.Properties.Where(Members.IsWritten))
        {
            var type = IndexOf(property.PropertyType, Contracts.WithEnumConverter(property, contract));
            parts[MemberMark + property.Name] = new(type, omitted.FindOmitted(property))
            {
                IsRead = Members.HoldsData(property, contract) &&
                    Members.IgnoreCondition(property.AttributeProvider) != JsonIgnoreCondition.WhenReading,
                RequiredAs = $"{Members.NameOf(contract.Type)}.{Members.NameOf(property)}",
                WhenAbsent = () => omitted.FindWhenAbsent(property),
            };
        }
    }

    private void AddUnnamedParts(Dictionary<string, PartDescription> parts, JsonTypeInfo contract)
    {
        var name = Members.NameOf(contract.Type);
        if (Contracts.Of(contract.ElementType, contract) is { } item)
            Add("item", item.Type, item.Kind == JsonTypeInfoKind.None ? null : $"the items of {name}");

        // The serializer's own converters write a key by its name.
        var key = Contracts.Of(contract.KeyType, contract);
        if (key is not null && key.Converter.GetType().Assembly != typeof(JsonSerializer).Assembly)
            Add("key", key.Type);

        foreach (var (index, each) in UnionCase.AllOf(contract).Index())
            Add($"case {index}", each.Type, $"the case {Members.NameOf(each.Type)} of {name}");

        // A derived type that the writer lacks is never in the value.
        var polymorphism = contract.PolymorphismOptions;
        foreach (var derived in polymorphism?.DerivedTypes.Where(each => each.TypeDiscriminator is not null) ?? [])
        {
            Add(MemberMark + polymorphism!.TypeDiscriminatorPropertyName, typeof(string), $"the subtypes of {name}");
            Add(FormattableString.Invariant($"derived {derived.TypeDiscriminator}"), derived.DerivedType);
        }

        void Add(string label, Type type, string? requiredAs = null) =>
            parts[label] = new(IndexOf(type, Contracts.Of(type, contract))) { RequiredAs = requiredAs };
    }

    /// <summary>A converter decides which fields it needs, but it may write any enum in them as a number.</summary>
    private void AddFields(Dictionary<string, PartDescription> parts, Type type, int fieldDepth)
    {
        foreach (var field in Members.FieldsOf(type))
            parts.TryAdd($"field {Members.NameOf(field)}", new(IndexOf(field.FieldType, contract: null, fieldDepth)));

        // The fields of the framework's collections are not listed, also if the application derives from one.
        Type?[] inner =
            [type.GetElementType(), .. type.GenericTypeArguments, .. type.BaseType?.GenericTypeArguments ?? []];
        foreach (var (index, each) in inner.OfType<Type>().Index())
            parts[$"inner {index}"] = new(IndexOf(each, contract: null, fieldDepth));
    }
}
