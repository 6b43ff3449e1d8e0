using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Recognizes a collection that a constructor has already filled with the parsed data.</summary>
/// <remarks>Its items may be linked or shared with another collection, which parsed items never are.</remarks>
internal static class BuiltCollection
{
    public static bool Matches(object? built, object? parsed, Type declared, JsonSerializerOptions options)
    {
        if (built is not IEnumerable left || parsed is not IEnumerable right)
            return false;

        try
        {
            if (left is ICollection { Count: 0 } || !left.Cast<object?>().Any())
                return false;

            var contract = options.GetTypeInfo(declared);
            if (contract.ElementType is not { } itemType)
                return false;

            var item = options.GetTypeInfo(contract.Kind == JsonTypeInfoKind.Dictionary ? typeof(object) : itemType);
            // Parsing sorts with the default comparer, which may not be the constructor's.
            var isUnordered = IsOrderedByHash(built.GetType()) || KeyComparers.IsSorted(parsed);
            return Serialize(left, item, isUnordered).SequenceEqual(Serialize(right, item, isUnordered));
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The leader wrote the parsed items, so items that cannot be written are different ones.
            return false;
        }
    }

    /// <summary>Whether the order depends on hash codes, which differ between processes.</summary>
    private static bool IsOrderedByHash(Type type) =>
        type.Namespace == "System.Collections.Frozen" ||
        type.Name is "ConcurrentDictionary`2" or "ImmutableDictionary`2" or "ImmutableHashSet`1";

    private static IEnumerable<string> Serialize(IEnumerable items, JsonTypeInfo contract, bool isUnordered)
    {
        var texts = items.Cast<object?>().Select(item => JsonSerializer.Serialize(item, contract));
        return isUnordered ? texts.Order(StringComparer.Ordinal) : texts;
    }
}
