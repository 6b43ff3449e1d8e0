using System.Collections;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Finds the parts of a value whose meaning its JSON does not fix: enums, and the keys of nodes.</summary>
internal sealed class ValueSurvey
{
    /// <summary>Far above the serializer's default. Only the fields behind a converter can be deeper.</summary>
    private const int MaxDepth = 256;

    private readonly SurveyRoutes _routes;
    private readonly bool _readsComputed;
    private readonly Dictionary<string, HashSet<object>> _seen = [];
    private TypeUse _lastUse;
    private SurveyParts? _lastParts;

    private ValueSurvey(object? value, JsonTypeInfo contract, SurveyRoutes routes, bool readsComputed)
    {
        _routes = routes;
        _readsComputed = readsComputed;
        Visit(value, contract, property: "", depth: 0);
    }

    public HashSet<EnumUse> Enums { get; } = [];

    public bool HasCaseSensitiveNodes { get; private set; }

    /// <summary>Includes computed properties, which the type of another project may store.</summary>
    public static ValueSurvey OfLoaded(object? value, JsonTypeInfo contract, SurveyRoutes routes) =>
        new(value, contract, routes, readsComputed: true);

    public static ValueSurvey OfParsed(object? value, JsonTypeInfo contract, SurveyRoutes routes) =>
        new(value, contract, routes, readsComputed: false);

    private void Visit(object? value, JsonTypeInfo? contract, string property, int depth)
    {
        switch (value)
        {
            case Enum member:
                Enums.Add(new(property, member, contract));
                break;
            case JsonObject or JsonArray:
                HasCaseSensitiveNodes |= !JsonNodes.IgnoresCase((JsonNode)value);
                break;
            case not (null or string or JsonNode) when depth < MaxDepth:
                VisitParts(value, contract, property, depth + 1);
                break;
        }
    }

    private void VisitParts(object value, JsonTypeInfo? contract, string property, int depth)
    {
        var isConverted = contract is null or { Kind: JsonTypeInfoKind.None };
        var mayHaveCycles = isConverted || contract!.Options.ReferenceHandler is not null;
        if (mayHaveCycles && value is not ValueType && !SeenIn(property).Add(value))
            return;

        var parts = PartsOf(new(value.GetType(), contract));
        foreach (var member in parts.Members)
        {
            if (member.IsParsed || _readsComputed)
                Visit(member.Get(value), member.Contract, member.Name ?? property, depth);
        }

        if (parts.HasItems && value is IEnumerable items && (parts.Items is not null || IsSafeToEnumerate(items)))
            VisitItems(items, parts, property, depth);
    }

    /// <summary>The items of a collection usually have the same type.</summary>
    private SurveyParts PartsOf(TypeUse use)
    {
        if (_lastParts is null || use != _lastUse)
        {
            _lastUse = use;
            _lastParts = _routes.Of(use.Actual, use.Declared);
        }

        return _lastParts;
    }

    private void VisitItems(IEnumerable items, SurveyParts parts, string property, int depth)
    {
        // The serializer's own converters write a key by its name.
        var mayNumberKeys = parts.Keys?.Converter.GetType().Assembly != typeof(JsonSerializer).Assembly;
        var isDictionary = parts.Items is null ? items is IDictionary : parts.Keys is not null;
        foreach (var (key, item) in Entry.AllOf(items, isDictionary))
        {
            if (mayNumberKeys)
                Visit(key, parts.Keys, property, depth);

            Visit(item, parts.Items, property, depth);
        }
    }

    /// <summary>A field that a converter has never read may hold a query, or an unassigned ImmutableArray.</summary>
    private static bool IsSafeToEnumerate(IEnumerable items) => items is ValueType
        ? items.GetType().Name == typeof(ImmutableArray<>).Name && items.GetHashCode() != 0
        : items is ICollection || items.GetType().Name == typeof(HashSet<>).Name;

    private HashSet<object> SeenIn(string property)
    {
        if (!_seen.TryGetValue(property, out var seen))
            _seen[property] = seen = new(ReferenceEqualityComparer.Instance);

        return seen;
    }
}
