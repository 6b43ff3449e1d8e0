using System.Collections;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace AspireElection.Caching;

/// <summary>Compares the framework's types that count as a whole, and not by their fields or their identity.</summary>
internal static class Leaves
{
    /// <summary>Returns null if the loaded value is not of such a type.</summary>
    public static bool? AreEqual(object loaded, object copy) => loaded switch
    {
        string or int or bool or long or decimal or double or Guid or Enum => loaded.Equals(copy),
        float or byte or char or short or TimeSpan or DateOnly or TimeOnly => loaded.Equals(copy),
        sbyte or ushort or uint or ulong or nint or nuint => loaded.Equals(copy),

        // Equals overlooks a part of these.
        DateTime left => copy is DateTime right && left == right && left.Kind == right.Kind,
        DateTimeOffset left => copy is DateTimeOffset right && left.EqualsExact(right),
        Uri left => copy is Uri right && left == right && left.OriginalString == right.OriginalString,

        byte[] left => copy is byte[] right && left.AsSpan().SequenceEqual(right),
        StringBuilder left => copy is StringBuilder right && left.Equals(right),
        Regex left => copy is Regex right && AreEqual(left, right),
        JsonElement left => copy is JsonElement right && AreEqual(left, right),
        JsonDocument left => copy is JsonDocument right && AreEqual(left.RootElement, right.RootElement),
        JsonNode left => copy is JsonNode right && JsonNodes.AreEqual(left, right),

        // A lock holds no data.
        Lock or SemaphoreSlim or ReaderWriterLockSlim => loaded.GetType() == copy.GetType(),
        _ => null,
    };

    /// <summary>Whether two dictionaries have only such keys and values, which are equal in the same order.</summary>
    public static bool HaveEqualEntries(IDictionary loaded, IDictionary copy)
    {
        if (loaded.Count != copy.Count)
            return false;

        var left = loaded.GetEnumerator();
        using var leftDisposal = left as IDisposable;
        var right = copy.GetEnumerator();
        using var rightDisposal = right as IDisposable;
        while (left.MoveNext())
        {
            if (!right.MoveNext() || !IsEqualLeaf(left.Key, right.Key) || !IsEqualLeaf(left.Value, right.Value))
                return false;
        }

        return true;
    }

    public static bool IsEqualLeaf(object? loaded, object? copy) =>
        loaded is not null && copy is not null && AreEqual(loaded, copy) == true;

    private static bool AreEqual(Regex left, Regex right) =>
        left.ToString() == right.ToString() && left.Options == right.Options && left.MatchTimeout == right.MatchTimeout;

    private static bool AreEqual(JsonElement left, JsonElement right) => left.ValueKind == right.ValueKind &&
        (left.ValueKind == JsonValueKind.Undefined || JsonElement.DeepEquals(left, right));
}
