using System.Text.Json;
using System.Text.Json.Nodes;
using Etcdserverpb;

namespace AspireElection.Stores.Etcd;

/// <summary>A key with its value and revisions. The revisions are 0 if the key does not exist.</summary>
internal readonly record struct KeyValue(string Key, string Value, long Created, long Modified)
{
    public static KeyValue Of(Mvccpb.KeyValue key) =>
        new(key.Key.ToStringUtf8(), key.Value.ToStringUtf8(), key.CreateRevision, key.ModRevision);

    /// <summary>Parses a JSON value. Returns null if it is empty or was not written by this library.</summary>
    public static T? Read<T>(string? value, Func<JsonObject, T?> read)
        where T : class
    {
        try
        {
            return value is { Length: > 0 } && JsonNode.Parse(value) is JsonObject json ? read(json) : null;
        }
        catch (Exception exception)
            when (exception is JsonException or InvalidOperationException or FormatException or OverflowException
                or ArgumentException)
        {
            return null;
        }
    }
}

internal static class KeyValues
{
    /// <summary>Returns a numeric property, or 0 if it is missing.</summary>
    public static long Number(this JsonObject json, string name) => (long?)json[name] ?? 0;

    /// <exception cref="FormatException">The property is missing.</exception>
    public static string Text(this JsonObject json, string name) =>
        (string?)json[name] ?? throw new FormatException(name);

    /// <summary>Returns the keys that the transaction's operation at the given index read.</summary>
    public static List<KeyValue> KeysOf(this EtcdResponse<TxnResponse> response, int operation) =>
        response.Content.Responses[operation].ResponseRange is { } range ? [.. range.Kvs.Select(KeyValue.Of)] : [];

    /// <summary>Returns the first key that the operation at the given index read, or the default value.</summary>
    public static KeyValue KeyOf(this EtcdResponse<TxnResponse> response, int operation) =>
        response.KeysOf(operation).FirstOrDefault();
}
