using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Stores;

/// <summary>
/// Parses JSON read from a store, which may be incomplete, corrupt or written by another application.
/// </summary>
internal static class UntrustedJson
{
    /// <summary>Returns null if the text is not valid JSON for the type.</summary>
    public static T? Parse<T>(string text, JsonTypeInfo<T> typeInfo)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(text, typeInfo);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
