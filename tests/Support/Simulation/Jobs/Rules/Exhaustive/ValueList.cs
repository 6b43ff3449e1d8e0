using System.Collections;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>An immutable list that is compared by its items, so that equal states of the search are merged.</summary>
internal sealed class ValueList<T>(IEnumerable<T> source) : IReadOnlyList<T>
{
    private readonly T[] _items = [.. source];
    private int? _hash;

    public static ValueList<T> Empty { get; } = new([]);

    public int Count => _items.Length;

    public T this[int index] => _items[index];

    public ValueList<T> Add(T item) => new([.. _items, item]);

    public ValueList<T> Map(Func<T, T> change) => new(_items.Select(change));

    public override bool Equals(object? obj) => obj is ValueList<T> other && _items.SequenceEqual(other._items);

    public override int GetHashCode() => _hash ??= _items.Aggregate(0, HashCode.Combine);

    public IEnumerator<T> GetEnumerator() => _items.AsEnumerable().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
