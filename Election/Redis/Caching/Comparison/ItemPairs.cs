using System.Collections;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>An item of a loaded collection and that of its copy. One is null if the counts differ.</summary>
internal readonly record struct ItemPair(Entry? Loaded, Entry? Copy);

/// <summary>Pairs the items of two collections: by position, or by key in a dictionary or a hash set.</summary>
internal static class ItemPairs
{
    /// <summary>A deferred sequence that JSON has not written can be endless.</summary>
    public const int MaxItems = 1_000_000;

    public static IEnumerable<ItemPair> Of(
        IEnumerable loaded, IEnumerable copy, TypeShape shape, TypeShapes shapes, Counterparts counterparts)
    {
        var isDictionary = shape.Keys is not null || (loaded is IDictionary && copy is IDictionary);
        var left = Entry.AllOf(loaded, isDictionary);
        var right = Entry.AllOf(copy, isDictionary);
        if (!isDictionary && !shape.IsSet)
        {
            var mayBeEndless = shape.Contract is null && DeferredSequences.IsDeferred(copy);
            return ByPosition(left, mayBeEndless ? right.Take(MaxItems) : right);
        }

        Func<Entry, object?> keyOf = isDictionary ? entry => entry.Key : entry => entry.Value;

        // A HashSet keeps the order of insertion. In the other sets, it depends on the instances' hash codes.
        var keepsOrder = isDictionary || shape.Type.Name == typeof(HashSet<>).Name;
        return ByKey(left, right, keyOf, counterparts, rest => keepsOrder
            ? rest
            : rest.OrderBy(entry => SortKey(entry.Value, shape.Items, shapes, depth: 3), StringComparer.Ordinal));
    }

    private static IEnumerable<ItemPair> ByPosition(IEnumerable<Entry> loaded, IEnumerable<Entry> copy)
    {
        using var actual = copy.GetEnumerator();
        foreach (var expected in loaded)
            yield return new(expected, actual.MoveNext() ? actual.Current : null);

        if (actual.MoveNext())
            yield return new(null, actual.Current);
    }

    /// <summary>Pairs equal keys first, and then the rest in the order that <paramref name="sort"/> gives it.</summary>
    private static IEnumerable<ItemPair> ByKey(
        IEnumerable<Entry> loaded,
        IEnumerable<Entry> copy,
        Func<Entry, object?> keyOf,
        Counterparts counterparts,
        Func<IEnumerable<Entry>, IEnumerable<Entry>> sort)
    {
        // The order is usually the same, which needs no index.
        var paired = 0;
        var isComplete = true;
        foreach (var pair in ByPosition(loaded, copy))
        {
            isComplete = pair is { Loaded: { } first, Copy: { } second } &&
                Equals(counterparts.Of(keyOf(first)), keyOf(second));
            if (!isComplete)
                break;

            paired++;
            yield return pair;
        }

        if (isComplete)
            yield break;

        var copies = copy.Skip(paired).ToArray();
        var positions = new Dictionary<object, int>();
        foreach (var (position, entry) in copies.Index())
        {
            if (keyOf(entry) is { } key)
                positions.TryAdd(key, position);
        }

        var isPaired = new bool[copies.Length];
        var unpaired = new List<Entry>();
        foreach (var entry in loaded.Skip(paired))
        {
            if (counterparts.Of(keyOf(entry)) is not { } key || !positions.Remove(key, out var position))
            {
                unpaired.Add(entry);
                continue;
            }

            isPaired[position] = true;
            yield return new(entry, copies[position]);
        }

        foreach (var pair in ByPosition(sort(unpaired), sort(copies.Where((_, position) => !isPaired[position]))))
            yield return pair;
    }

    private static string? SortKey(object? value, JsonTypeInfo? contract, TypeShapes shapes, int depth)
    {
        if (value is null || depth == 0)
            return null;

        if (value is IConvertible or IFormattable)
            return $"{value} {value.GetHashCode()}";

        var stored = shapes.Of(value.GetType(), contract).Members
            .Where(member => !member.IsComputed && (contract is null || member.Contract is not null));
        return string.Join(',', stored.Select(each => SortKey(each.Get(value), each.Contract, shapes, depth - 1)));
    }
}
