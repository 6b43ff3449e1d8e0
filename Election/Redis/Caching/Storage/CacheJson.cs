using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Converts a cache's value to and from the JSON that the replicas share.</summary>
internal sealed class CacheJson<T>(CacheDefinition<T> cache)
{
    /// <summary>A transfer delays other commands of the client, which may include lease renewals.</summary>
    private const int MaxMebibytes = 32;

    private const string Validated = "The options are invalid if they have no contract and reflection is disabled.";

    private JsonTypeInfo<T> Contract => cache.Options.JsonTypeInfo ?? Reflect();

    public EncodedValue<T> Encode(T value)
    {
        var json = Serialize(value);
        var parsed = Parse(json);
        if (cache.Options.AllowLossyJson || Serialize(parsed).Length >= json.Length)
            return new(json, parsed, Difference: null);

        return new(json, value, "Give its properties public setters, or use a record.");
    }

    /// <exception cref="InvalidOperationException">The value is too large.</exception>
    public ReadOnlyMemory<byte> Serialize(T value)
    {
        using var json = new LimitedStream(cache.Name);
        JsonSerializer.Serialize(json, value, Contract);
        return json.GetBuffer().AsMemory(0, (int)json.Length);
    }

    public T Parse(ReadOnlyMemory<byte> json) =>
        JsonSerializer.Deserialize(json.Span, Contract) ?? throw new JsonException("The value is null.");

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Validated)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = Validated)]
    private static JsonTypeInfo<T> Reflect() => (JsonTypeInfo<T>)JsonSerializerOptions.Web.GetTypeInfo(typeof(T));

    /// <summary>Ends the serialization at the limit. A derived stream's other overloads call this one.</summary>
    private sealed class LimitedStream(string name) : MemoryStream
    {
        public override void Write(byte[] buffer, int offset, int count)
        {
            if (Length + count > MaxMebibytes * 1024 * 1024)
            {
                throw new InvalidOperationException(
                    $"The value of the cache '{name}' exceeds the size limit of {MaxMebibytes} MiB of JSON. " +
                    "Load less, or split it into several caches.");
            }

            base.Write(buffer, offset, count);
        }
    }
}
