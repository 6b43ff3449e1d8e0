using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace AspireElection.Caching;

/// <summary>Preserves how a <see cref="JsonNode"/> treats case, which the serializer takes from its options.</summary>
internal static class JsonNodes
{
    public static bool IgnoresCase(JsonNode node) => node.Options is { PropertyNameCaseInsensitive: true };

    /// <summary>Returns options that still match properties in any case, but not the keys of a node.</summary>
    public static JsonSerializerOptions WithCaseSensitiveKeys(JsonSerializerOptions options) => new(options)
    {
        Converters = { new Converter<JsonNode>(), new Converter<JsonObject>(), new Converter<JsonArray>() },
    };

    /// <summary>Compares the texts, which unlike <see cref="JsonNode.DeepEquals"/> does not expand the copy.</summary>
    public static bool AreEqual(JsonNode loaded, JsonNode copy) => ReferenceEquals(loaded, copy) ||
        (MeanTheSame(loaded.ToJsonString(), copy.ToJsonString()) && TreatsCase(loaded, IgnoresCase(copy)));

    /// <summary>The plus sign in a time or in Base64 is escaped only after it has been parsed as a string.</summary>
    private static bool MeanTheSame(string loaded, string copy) =>
        loaded == copy || JsonElement.DeepEquals(JsonElement.Parse(loaded), JsonElement.Parse(copy));

    private static bool TreatsCase(JsonNode? node, bool ignoresCase)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        return node switch
        {
            JsonArray items => items.All(item => TreatsCase(item, ignoresCase)),
            JsonObject entries => TreatsCase(entries, ignoresCase),
            _ => true,
        };
    }

    private static bool TreatsCase(JsonObject entries, bool ignoresCase)
    {
        var isProbed = false;
        for (var index = 0; index < entries.Count; index++)
        {
            var (key, value) = entries.GetAt(index);

            // An object keeps its comparer when it is added to a parent with other options, so a key is tried.
            if (!isProbed && KeyComparers.InOtherCase([key]) is { } other)
            {
                isProbed = true;
                var isSameEntry = entries.IndexOf(other) == index;
                if (isSameEntry != ignoresCase)
                    return false;
            }

            if (value is JsonObject or JsonArray && !TreatsCase(value, ignoresCase))
                return false;
        }

        return true;
    }

    private sealed class Converter<TNode> : JsonConverter<TNode>
        where TNode : JsonNode
    {
        public override TNode Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonNode.Parse(ref reader) as TNode ?? throw new JsonException();

        public override void Write(Utf8JsonWriter writer, TNode value, JsonSerializerOptions options) =>
            value.WriteTo(writer, options);
    }
}
