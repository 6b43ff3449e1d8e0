using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Stores;

/// <summary>JSON out of a store, where it may be half written, damaged, or somebody else's.</summary>
internal static class ForeignJson
{
    /// <summary>Null for what is not of that shape.</summary>
    public static T? Parse<T>(string text, JsonTypeInfo<T> shape)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(text, shape);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
