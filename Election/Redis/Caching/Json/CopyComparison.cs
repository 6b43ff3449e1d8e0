using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Compares a loaded value with its parsed copy, along the contract that wrote it.</summary>
internal sealed class CopyComparison(JsonSerializerOptions options)
{
    private readonly UnwrittenFields _fields = new();
    private readonly IgnoredFields _ignored = new();
    private readonly Dictionary<JsonTypeInfo, Compared[]> _properties = [];
    private readonly Dictionary<object, object> _visited = new(ReferenceEqualityComparer.Instance);

    /// <summary>With IgnoreCycles, the loaded objects around the current one, which JSON writes as null.</summary>
    private readonly HashSet<object> _ancestors = new(ReferenceEqualityComparer.Instance);

    public IReadOnlyList<string> IgnoredLosses => _ignored.Lost;

    /// <summary>Returns what the copy has lost and the remedy, without any data, or null.</summary>
    public string? FindDifference(object? loaded, object? copy, JsonTypeInfo contract) =>
        Compare(loaded, copy, contract, Members.NameOf(contract.Type));

    private static string Changed(string place) =>
        $"{place} is not restored as it was loaded. Make it a public property that is always written and has a " +
        "public setter or a constructor parameter. With [JsonIgnore], readers get its default instead.";

    /// <summary>Chooses between differences, so that the result does not depend on the order of the rows.</summary>
    private static string? Least(string? left, string? right) =>
        left is null || (right is not null && string.CompareOrdinal(right, left) < 0) ? right : left;

    /// <summary>Treats an EF Core proxy as its entity, to which it adds no data.</summary>
    private static Type TypeOf(object value) =>
        value.GetType() is { Namespace: "Castle.Proxies", BaseType: { } entity } ? entity : value.GetType();

    private static string? CompareTypes(object loaded, object copy, JsonTypeInfo? contract, string place)
    {
        var type = TypeOf(loaded);
        if (type == TypeOf(copy))
            return null;

        if (copy is JsonElement or JsonNode)
            return $"{place} holds an object that is restored as {copy.GetType().Name}. Declare its actual type.";

        var isImplementationDetail = contract?.Kind != JsonTypeInfoKind.Object && Members.IsFramework(type);
        if (isImplementationDetail || (loaded is IEnumerable && contract is not { Type.IsInterface: false }))
            return null;

        return $"{place} holds the type {Members.NameOf(type)}, which is restored as {Members.NameOf(TypeOf(copy))}. " +
            "Declare it with [JsonDerivedType] and a discriminator on the base type.";
    }

    private string? Compare(object? loaded, object? copy, JsonTypeInfo? contract, string place)
    {
        if (ReferenceEquals(loaded, copy) || loaded is JsonElement or JsonNode)
            return null;

        if (loaded is not null && _ancestors.Contains(loaded))
            return null;

        if (loaded is null || copy is null)
            return Changed(place);

        if (CompareTypes(loaded, copy, contract, place) is { } difference)
            return difference;

        if (loaded is IConvertible or DateTimeOffset or TimeSpan or DateOnly or TimeOnly or Guid)
            return loaded.Equals(copy) ? null : Changed(place);

        if (!Visit(loaded, copy))
            return null;

        try
        {
            RuntimeHelpers.EnsureSufficientExecutionStack();
            var actual = Narrow(contract, copy.GetType());
            return CompareContent(loaded, copy, actual, place) ?? CompareFields(loaded, copy, actual);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The getters and enumerators worked when the loaded value was written.
            return Changed($"A member of {Members.NameOf(copy.GetType())}");
        }
        finally
        {
            _ancestors.Remove(loaded);
        }
    }

    /// <summary>Ends a cycle, which can only have been written with a reference handler.</summary>
    private bool Visit(object loaded, object copy)
    {
        if (options.ReferenceHandler == ReferenceHandler.IgnoreCycles)
            return _ancestors.Add(loaded);

        return options.ReferenceHandler is null || _visited.TryAdd(copy, loaded) || _visited[copy] != loaded;
    }

    private JsonTypeInfo? Narrow(JsonTypeInfo? declared, Type actual)
    {
        if (declared is null || declared.Type == actual)
            return declared;

        var isNullable = declared.Type.IsValueType && declared.Kind != JsonTypeInfoKind.None;
        return isNullable || declared.PolymorphismOptions is not null ? ContractOf(actual) ?? declared : declared;
    }

    private string? CompareContent(object loaded, object copy, JsonTypeInfo? contract, string place)
    {
        if (contract is { Kind: JsonTypeInfoKind.Object })
            return CompareProperties(loaded, copy, contract);

        if (loaded is not IEnumerable left || copy is not IEnumerable right)
            return null;

        if (!KeyComparers.Match(left, right))
            return $"{place} loses its comparer. Share a list, and build the lookup from it in the constructor.";

        if (contract?.ElementType is not { } itemType)
            return null;

        var item = ContractOf(itemType);
        if (contract.Kind == JsonTypeInfoKind.Dictionary)
            return CompareEntries(left, right, item, place);

        var knownLosses = _ignored.Lost.Count;
        var difference = CompareItems(left.Cast<object?>(), right.Cast<object?>(), item, place);
        var isUnordered = copy.GetType().Name.Contains("HashSet", StringComparison.Ordinal) ||
            copy.GetType().Namespace == "System.Collections.Frozen";
        if (difference is null || !isUnordered)
            return difference;

        // The first pass paired unrelated items.
        _ignored.Lost.RemoveRange(knownLosses, _ignored.Lost.Count - knownLosses);
        return CompareItems(Sort(left, item), Sort(right, item), item, place) is null ? null : difference;
    }

    private string? CompareProperties(object loaded, object copy, JsonTypeInfo contract)
    {
        var properties = PropertiesOf(contract);
        if (loaded is ITuple && properties.Length == 0)
            return $"{Members.NameOf(contract.Type)} loses its fields. Set IncludeFields in the JSON contract.";

        if (TypeOf(loaded) == copy.GetType())
            _ignored.Compare(loaded, copy);

        foreach (var (property, type, place) in properties)
        {
            var expected = property.Get!(loaded);
            var actual = property.Get(copy);
            var isIgnored = property.ShouldSerialize is { } writes &&
                !writes(loaded, expected) && !writes(copy, actual);
            var isEmptyExtension = property.IsExtensionData && expected is ICollection { Count: 0 };
            if (isIgnored || isEmptyExtension || Compare(expected, actual, type, place) is not { } difference)
                continue;

            // A property that is computed from the clock also differs between two reads of the loaded value.
            if (Compare(expected, property.Get(loaded), type, place) is null)
                return difference;
        }

        return null;
    }

    private string? CompareFields(object loaded, object copy, JsonTypeInfo? contract) =>
        TypeOf(loaded) == copy.GetType() && _fields.FindLost(loaded, copy, contract, _ancestors) is { } field
            ? Changed($"{Members.NameOf(copy.GetType())}.{Members.NameOf(field)}")
            : null;

    private string? CompareEntries(IEnumerable loaded, IEnumerable copy, JsonTypeInfo? item, string place)
    {
        if (AsDictionary(loaded) is not { } left || AsDictionary(copy) is not { } right)
            return null;

        var difference = left.Count == right.Count ? null : Changed(place);
        foreach (DictionaryEntry entry in left)
        {
            if (!right.Contains(entry.Key))
                return Changed(place);

            difference = Least(difference, Compare(entry.Value, right[entry.Key], item, place));
        }

        return difference;

        // ExpandoObject and Dapper's rows implement only the generic interface.
        static IDictionary? AsDictionary(IEnumerable entries) =>
            entries as IDictionary ?? (entries as IDictionary<string, object?>)?.ToDictionary();
    }

    private string? CompareItems(
        IEnumerable<object?> loaded, IEnumerable<object?> copy, JsonTypeInfo? item, string place)
    {
        string? difference = null;
        using var actual = copy.GetEnumerator();
        foreach (var expected in loaded)
        {
            if (!actual.MoveNext())
                return Changed(place);

            difference = Least(difference, Compare(expected, actual.Current, item, place));
        }

        return actual.MoveNext() ? Changed(place) : difference;
    }

    /// <summary>Orders a set by its items' content, because their own hash codes may depend on the instance.</summary>
    private IEnumerable<object?> Sort(IEnumerable set, JsonTypeInfo? contract) =>
        set.Cast<object?>().OrderBy(item => SortKey(item, contract, depth: 3), StringComparer.Ordinal);

    private string? SortKey(object? value, JsonTypeInfo? contract, int depth)
    {
        if (value is null || depth == 0)
            return null;

        if (Narrow(contract, TypeOf(value)) is not { Kind: JsonTypeInfoKind.Object } actual)
            return value is IConvertible or IFormattable ? $"{value} {value.GetHashCode()}" : null;

        var stored = PropertiesOf(actual).Where(each => Members.IsAssigned(each.Property));
        return string.Join(',', stored.Select(each => SortKey(each.Property.Get!(value), each.Contract, depth - 1)));
    }

    private JsonTypeInfo? ContractOf(Type type) => options.TryGetTypeInfo(type, out var contract) ? contract : null;

    /// <summary>Lists computed properties last, because they only repeat a difference of the others.</summary>
    private Compared[] PropertiesOf(JsonTypeInfo contract)
    {
        if (_properties.TryGetValue(contract, out var properties))
            return properties;

        return _properties[contract] =
        [
            .. contract.Properties
                .Where(property => property.Get is not null)
                .Where(property => Members.IgnoreCondition(property.AttributeProvider)
                    is not (JsonIgnoreCondition.WhenReading or JsonIgnoreCondition.WhenWriting))
                .OrderByDescending(Members.IsAssigned)
                .Select(property => new Compared(
                    property,
                    property.CustomConverter is null ? ContractOf(property.PropertyType) : null,
                    $"{Members.NameOf(contract.Type)}.{Members.NameOf(property)}")),
        ];
    }

    /// <summary>A property, which has no contract if its own converter writes it.</summary>
    private sealed record Compared(JsonPropertyInfo Property, JsonTypeInfo? Contract, string Place);
}
