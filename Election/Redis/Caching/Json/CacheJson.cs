using System.Data.Common;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Converts a cache's value to and from the JSON that the replicas share.</summary>
internal sealed class CacheJson<T>(CacheDefinition<T> cache)
{
    /// <summary>A transfer delays other commands of the client, which may include lease renewals.</summary>
    private const int MaxMebibytes = 32;

    private const int MaxBytes = MaxMebibytes * 1024 * 1024;

    private readonly TypeShapes _shapes = new();
    private int _lastObjectCount;

    private JsonTypeInfo<T> Contract => field ??= cache.Options.JsonTypeInfo ?? ReflectedContract.Extended<T>();

    private JsonTypeInfo<T> CaseSensitiveContract =>
        field ??= cache.Options.JsonTypeInfo ?? ReflectedContract.Extended<T>(hasCaseSensitiveNodes: true);

    /// <summary>The contract for a value with a field or a non-public setter that JSON does not support.</summary>
    private JsonTypeInfo<T> Fallback => cache.Options.JsonTypeInfo ?? ReflectedContract.Plain<T>();

    private ContractDescription Description => field ??= new(Contract);

    private ContractDescription FallbackDescription => field ??= new(Fallback);

    /// <exception cref="InvalidOperationException">The value is too large, or must be shared and cannot.</exception>
    public EncodedValue<T> Encode(T value)
    {
        using var json = new LimitedStream(cache.Name);
        JsonTypeInfo<T>? contract = null;
        try
        {
            contract = Contract;
            contract = Serialize(json, value);
        }
        catch (Exception error) when (error is not OutOfMemoryException && !json.IsFull && !IsFailedQuery(error))
        {
            // The application's getters and converters can throw any exception.
            var part = contract is null ? Members.NameOf(typeof(T)) : UnwritablePart.Describe(value, contract);
            if (part is null)
                throw;

            var problem = $"JSON cannot write {part}: it throws {error.GetType().Name}. " +
                "Select the data into records without cycles, or add a JSON converter.";
            if (cache.Options.AllowLossyJson)
                throw new InvalidOperationException($"The cache '{cache.Name}' cannot be shared. {problem}", error);

            return new("unshared"u8.ToArray(), value, problem);
        }

        return Verify(value, json.GetBuffer().AsMemory(0, (int)json.Length), contract);
    }

    /// <summary>Checks a value that is served as it was loaded. Call it after the loader's scope has ended.</summary>
    /// <exception cref="InvalidOperationException">Its readers would get an exception.</exception>
    public void ThrowIfUnreadable(T value)
    {
        if (DeferredSequences.FindFailure(value, DeferredSequences.OrNull(() => Contract)) is { } error)
        {
            throw new InvalidOperationException(
                $"A deferred sequence in the cache '{cache.Name}' throws. Call ToList in the loader.", error);
        }
    }

    /// <summary>A lazy navigation runs its query in a getter. If it fails, readers must keep the last value.</summary>
    private static bool IsFailedQuery(Exception? error) =>
        error is not null && (error is DbException || IsFailedQuery(error.InnerException));

    private EncodedValue<T> Verify(T value, ReadOnlyMemory<byte> json, JsonTypeInfo<T> contract)
    {
        var description = contract == Contract ? Description : FallbackDescription;
        var hasCaseSensitiveNodes = description.HasNodes && JsonNodes.HasCaseSensitiveKeys(value, contract.Options);
        var notes = new JsonNotes(description.Text, description.Enums, hasCaseSensitiveNodes);
        if (cache.Options.AllowLossyJson)
            return new(json, Parse(json, notes), Difference: null) { Notes = notes };

        T copy;
        try
        {
            copy = Parse(json, notes);
        }
        catch (JsonException error)
        {
            return new(json, value, $"{error.Message} Select the data into records, arrays and dictionaries.");
        }

        var cutsCycles = contract.Options.ReferenceHandler == ReferenceHandler.IgnoreCycles;
        var losses = new Losses(cache.Options.LossyMembers);
        var comparison = new CopyComparison(_shapes, losses, cutsCycles, _lastObjectCount);
        var difference = comparison.FindDifference(value, copy, contract, Members.NameOf(contract.Type));
        _lastObjectCount = comparison.ObjectCount;
        return difference switch
        {
            null => new(json, copy, Difference: null) { Notes = notes },
            { OnlyRepeatsInstance: true } =>
                new(json, value, difference.Text) { Notes = notes, OnlyRepeatsInstance = true },
            _ => new(json, value, difference.Text),
        };
    }

    /// <summary>Parses a value that another build may have written.</summary>
    /// <exception cref="JsonException">
    /// The value's description does not cover this build, or the JSON is invalid. The message contains no data.
    /// </exception>
    public T Parse(ReadOnlyMemory<byte> json, JsonNotes notes)
    {
        string problem;
        try
        {
            var gap = FindGap(notes.Contract);
            var contract = notes.HasCaseSensitiveNodes ? CaseSensitiveContract : Contract;
            if (gap is null && Deserialize(json.Span, contract) is { } value)
                return value;

            problem = gap ?? "The value is null.";
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The application's constructors and converters can throw any exception.
            problem = $"Parsing {Members.NameOf(typeof(T))} throws {error.GetType().Name}. {Explain(error)}";
        }

        throw new JsonException(problem);
    }

    private string? FindGap(string? written)
    {
        // A reader without a loader has no other source while an earlier release writes the value.
        if (written is null)
            return cache.HasLoader ? "An earlier release has written it without a description of its type." : null;

        return written == Description.Text ? null : Description.FindGap(written);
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

    /// <summary>Returns the contract that wrote the value.</summary>
    private JsonTypeInfo<T> Serialize(LimitedStream json, T value)
    {
        try
        {
            JsonSerializer.Serialize(json, value, Contract);
            return Contract;
        }
        catch (Exception error) when (error is NotSupportedException or JsonException && Contract != Fallback)
        {
            json.SetLength(0);
            JsonSerializer.Serialize(json, value, Fallback);
            return Fallback;
        }
    }

    private T? Deserialize(ReadOnlySpan<byte> json, JsonTypeInfo<T> contract)
    {
        try
        {
            return JsonSerializer.Deserialize(json, contract);
        }
        catch (Exception error) when (
            error is NotSupportedException or InvalidOperationException && contract != Fallback)
        {
            // A JsonException means that a property has changed its type, which the fallback could overlook.
            return JsonSerializer.Deserialize(json, Fallback);
        }
    }

    /// <summary>Ends the serialization at the limit. A derived stream's other overloads call this one.</summary>
    private sealed class LimitedStream(string name) : MemoryStream
    {
        public bool IsFull { get; private set; }

        public override void Write(byte[] buffer, int offset, int count)
        {
            if (Length + count > MaxBytes)
            {
                IsFull = true;
                throw new InvalidOperationException(
                    $"The value of the cache '{name}' exceeds the size limit of {MaxMebibytes} MiB of JSON. " +
                    "Load less, or split it into several caches.");
            }

            // The base class would double its buffer beyond the limit.
            if (Length + count > Capacity && Capacity > MaxBytes / 2)
                Capacity = MaxBytes;

            base.Write(buffer, offset, count);
        }
    }
}
