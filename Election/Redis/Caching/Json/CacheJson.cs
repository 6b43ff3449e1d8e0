using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Converts a cache's value to and from the JSON that the replicas share.</summary>
internal sealed class CacheJson<T>(CacheDefinition<T> cache)
{
    /// <summary>A transfer delays other commands of the client, which may include lease renewals.</summary>
    private const int MaxMebibytes = 32;

    private JsonTypeInfo<T> Contract => field ??= cache.Options.JsonTypeInfo ?? ReflectedContract.Extended<T>();

    /// <summary>The contract for a value with a field or a non-public setter that JSON does not support.</summary>
    private JsonTypeInfo<T> Fallback => cache.Options.JsonTypeInfo ?? ReflectedContract.Plain<T>();

    /// <exception cref="InvalidOperationException">The value is too large.</exception>
    public EncodedValue<T> Encode(T value)
    {
        var (json, contract) = Serialize(value);
        if (cache.Options.AllowLossyJson)
            return new(json, Parse(json), Difference: null);

        T copy;
        try
        {
            copy = Parse(json);
        }
        catch (JsonException error)
        {
            return new(json, value, $"{error.Message} Select the data into records, arrays and dictionaries.");
        }

        var difference = CopyComparison.FindDifference(value, copy, contract);
        return new(json, difference is null ? copy : value, difference);
    }

    /// <exception cref="JsonException">The JSON is invalid or incomplete. The message contains no data.</exception>
    public T Parse(ReadOnlyMemory<byte> json)
    {
        string problem;
        try
        {
            var missing = CompletenessCheck.FindMissing(json, Contract);
            if (missing is null && Deserialize(json.Span) is { } value)
                return value;

            problem = missing is null ? "The value is null." : $"The JSON lacks {missing}.";
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The application's constructors and converters can throw any exception.
            problem = $"Parsing {Members.NameOf(typeof(T))} throws {error.GetType().Name}. {Explain(error)}";
        }

        throw new JsonException(problem);
    }

    /// <summary>Quotes only the serializer's messages about types. Others, and the path, can contain data.</summary>
    private static string Explain(Exception error)
    {
        var isAboutType = error is JsonException
            ? error.Message.StartsWith("The JSON value could not be converted to ", StringComparison.Ordinal)
            : error is NotSupportedException or InvalidOperationException &&
                error.GetBaseException().Source is null or "System.Text.Json";

        return isAboutType
            ? error.Message.Split(" Path: ")[0]
            : "The JSON is invalid, or a constructor, setter or converter rejects it.";
    }

    private (ReadOnlyMemory<byte> Json, JsonTypeInfo<T> Contract) Serialize(T value)
    {
        try
        {
            return (Serialize(value, Contract), Contract);
        }
        catch (Exception error) when (error is NotSupportedException or JsonException && Contract != Fallback)
        {
            return (Serialize(value, Fallback), Fallback);
        }
    }

    private ReadOnlyMemory<byte> Serialize(T value, JsonTypeInfo<T> contract)
    {
        using var json = new LimitedStream(cache.Name);
        JsonSerializer.Serialize(json, value, contract);
        return json.GetBuffer().AsMemory(0, (int)json.Length);
    }

    private T? Deserialize(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, Contract);
        }
        catch (Exception error) when (
            error is NotSupportedException or InvalidOperationException && Contract != Fallback)
        {
            // A JsonException means that a property has changed its type, which the fallback could overlook.
            return JsonSerializer.Deserialize(json, Fallback);
        }
    }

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
