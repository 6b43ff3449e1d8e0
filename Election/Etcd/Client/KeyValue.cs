using System.Text.Json;
using System.Text.Json.Nodes;
using Etcdserverpb;

namespace AspireElection.Stores.Etcd;

/// <summary>A key as the server shows it; 0 where there is none.</summary>
internal readonly record struct KeyValue(string Key, string Value, long Created, long Modified)
{
    public static KeyValue Of(Mvccpb.KeyValue key) => new(key.Key.ToStringUtf8(), key.Value.ToStringUtf8(), key.CreateRevision, key.ModRevision);

    /// <summary>What was written as its value; null where that is nothing, or somebody else's.</summary>
    public static T? Read<T>(string? value, Func<JsonObject, T?> read)
        where T : class
    {
        try
        {
            return value is { Length: > 0 } && JsonNode.Parse(value) is JsonObject written ? read(written) : null;
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or FormatException or OverflowException or ArgumentException)
        {
            return null;
        }
    }
}

internal static class KeyValues
{
    /// <summary>0 where there is none.</summary>
    public static long Number(this JsonObject written, string name) => (long?)written[name] ?? 0;

    /// <exception cref="FormatException">There is none.</exception>
    public static string Text(this JsonObject written, string name) => (string?)written[name] ?? throw new FormatException(name);

    /// <summary>Of the n-th operation of a step, which was a read.</summary>
    public static List<KeyValue> KeysOf(this Answer<TxnResponse> answer, int operation) =>
        answer.Content.Responses[operation].ResponseRange is { } range ? [.. range.Kvs.Select(KeyValue.Of)] : [];

    /// <summary>The same for one key.</summary>
    public static KeyValue KeyOf(this Answer<TxnResponse> answer, int operation) => answer.KeysOf(operation).FirstOrDefault();
}
