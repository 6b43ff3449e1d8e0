using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace AspireElection.Caching;

/// <summary>Preserves how a <see cref="JsonNode"/> treats case, which the serializer takes from its options.</summary>
internal static class JsonNodes
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    // A parsed node creates its children on first use, and no public member shows whether it has.
    private static readonly FieldInfo? Entries = typeof(JsonObject).GetField("_dictionary", Private);
    private static readonly FieldInfo? Items = typeof(JsonArray).GetField("_list", Private);

    private static readonly JsonConverter[] Converters =
        [new Converter<JsonNode>(), new Converter<JsonObject>(), new Converter<JsonArray>()];

    /// <summary>The serializer passes no state to a converter, but calls it on the caller's thread.</summary>
    [ThreadStatic]
    private static bool _hasWrittenCaseSensitiveNode;

    /// <summary>Whether the keys of any node in a value are case-sensitive. It writes the value to find them.</summary>
    public static bool HasCaseSensitiveKeys<T>(T value, JsonSerializerOptions options)
    {
        _hasWrittenCaseSensitiveNode = false;
        try
        {
            JsonSerializer.Serialize(Stream.Null, value, WithCaseSensitiveKeys(options).GetTypeInfo<T>());
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The options lack the application's changes to its contract. The comparison still checks the nodes.
        }

        return _hasWrittenCaseSensitiveNode;
    }

    /// <summary>Returns options that still match properties in any case, but not the keys of a node.</summary>
    public static JsonSerializerOptions WithCaseSensitiveKeys(JsonSerializerOptions options)
    {
        // The serializer shares its metadata among options with the same instances of converters.
        var copy = new JsonSerializerOptions(options);
        foreach (var converter in Converters)
            copy.Converters.Add(converter);

        copy.MakeReadOnly();
        return copy;
    }

    /// <summary>Compares the texts, which unlike <see cref="JsonNode.DeepEquals"/> does not expand the copy.</summary>
    public static bool AreEqual(JsonNode loaded, JsonNode copy) => ReferenceEquals(loaded, copy) ||
        (MeanTheSame(loaded.ToJsonString(), copy.ToJsonString()) && new CaseCheck(IgnoresCase(copy)).Holds(loaded));

    private static bool IgnoresCase(JsonNode node) => node.Options is { PropertyNameCaseInsensitive: true };

    /// <summary>The plus sign in a time or in Base64 is escaped only after it has been parsed as a string.</summary>
    private static bool MeanTheSame(string loaded, string copy) =>
        loaded == copy || JsonElement.DeepEquals(JsonElement.Parse(loaded), JsonElement.Parse(copy));

    /// <summary>Checks that all objects of a node ignore the case of their keys, or that none does.</summary>
    private sealed class CaseCheck(bool ignoresCase)
    {
        private string? _lastKey;
        private string? _lastKeyInOtherCase;

        public bool Holds(JsonNode? node)
        {
            RuntimeHelpers.EnsureSufficientExecutionStack();
            return node switch
            {
                JsonArray items => HoldsByOptions(items, Items) || HoldsForItems(items),
                JsonObject entries => HoldsByOptions(entries, Entries) || HoldsForEntries(entries),
                _ => true,
            };
        }

        /// <summary>Children that do not exist yet will get the node's options, so they need not be created.</summary>
        private bool HoldsByOptions(JsonNode node, FieldInfo? children) =>
            children is not null && children.GetValue(node) is null && IgnoresCase(node) == ignoresCase;

        private bool HoldsForItems(JsonArray items)
        {
            for (var index = 0; index < items.Count; index++)
            {
                if (items[index] is JsonObject or JsonArray && !Holds(items[index]))
                    return false;
            }

            return true;
        }

        private bool HoldsForEntries(JsonObject entries)
        {
            var isProbed = false;
            for (var index = 0; index < entries.Count; index++)
            {
                var (key, value) = entries.GetAt(index);

                // An object keeps its comparer when it is added to a parent with other options, so a key is tried.
                if (!isProbed && InOtherCase(key) is { } other)
                {
                    isProbed = true;
                    var isSameEntry = entries.IndexOf(other) == index;
                    if (isSameEntry != ignoresCase)
                        return false;
                }

                if (value is JsonObject or JsonArray && !Holds(value))
                    return false;
            }

            return true;
        }

        /// <summary>The objects of an array usually begin with the same key.</summary>
        private string? InOtherCase(string key)
        {
            if (key != _lastKey)
            {
                _lastKey = key;
                _lastKeyInOtherCase = KeyComparers.InOtherCase([key]);
            }

            return _lastKeyInOtherCase;
        }
    }

    private sealed class Converter<TNode> : JsonConverter<TNode>
        where TNode : JsonNode
    {
        public override TNode Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonNode.Parse(ref reader) as TNode ?? throw new JsonException();

        public override void Write(Utf8JsonWriter writer, TNode value, JsonSerializerOptions options)
        {
            _hasWrittenCaseSensitiveNode |= value is not JsonValue && !IgnoresCase(value);
            value.WriteTo(writer, options);
        }
    }
}
