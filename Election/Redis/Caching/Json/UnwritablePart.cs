using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Locates a failed serialization, whose exception may name no type and may quote data.</summary>
internal static class UnwritablePart
{
    private const int MaxDepth = 16;

    /// <summary>Names the innermost part that cannot be written, without any data.</summary>
    /// <returns>Null if the value's shape is not the cause: a deferred sequence throws, or nothing does now.</returns>
    public static string? Describe(object? value, JsonTypeInfo contract)
    {
        var part = new Part(value, contract, "the value");
        if (!IsUnwritable(part))
            return null;

        var path = new HashSet<object?>(ReferenceEqualityComparer.Instance) { value };
        while (path.Count < MaxDepth && FindInner(part) is { } inner)
        {
            part = inner;
            if (!path.Add(part.Value))
                return $"the cycle through {Members.NameOf(part.Contract.Type)} in {part.Place}";
        }

        if (DeferredSequences.FindFailure(part.Value, contract: null) is not null)
            return null;

        return $"the type {Members.NameOf(part.Contract.Type)} in {part.Place}";
    }

    private static Part? FindInner(Part outer)
    {
        try
        {
            return PartsOf(outer).FirstOrDefault(IsUnwritable);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The outer part's own getter or enumerator is the cause.
            return null;
        }
    }

    private static IEnumerable<Part> PartsOf(Part outer)
    {
        var (value, contract, place) = outer;
        if (contract.ElementType is { } itemType && value is IEnumerable collection)
        {
            var items = (collection as IDictionary)?.Values ?? collection;
            return items.Cast<object?>().Select(item => new Part(item, contract.Options.GetTypeInfo(itemType), place));
        }

        return contract.Properties
            .Where(property => property is { Get: not null, CustomConverter: null })
            .Select(property => new Part(
                property.Get!(value!),
                contract.Options.GetTypeInfo(property.PropertyType),
                $"{Members.NameOf(contract.Type)}.{Members.NameOf(property)}"));
    }

    private static bool IsUnwritable(Part part)
    {
        try
        {
            JsonSerializer.Serialize(Stream.Null, part.Value, part.Contract);
            return false;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return true;
        }
    }

    private sealed record Part(object? Value, JsonTypeInfo Contract, string Place);
}
