using System.Collections;
using System.Runtime.CompilerServices;

namespace AspireElection.Caching;

/// <summary>How a loaded object and a copy relate to the pairs that were found before them.</summary>
internal enum Visit
{
    First,

    /// <summary>This pair has been found before.</summary>
    Known,

    /// <summary>The object has another copy, which makes no difference: it is equal, or an empty collection.</summary>
    Repeated,

    /// <summary>The object has another copy, and readers could distinguish them.</summary>
    Split,

    /// <summary>The object is a constant of its type, and readers could distinguish the copy from it.</summary>
    LostConstant,
}

/// <summary>Remembers which object of the copy corresponds to each loaded object.</summary>
internal sealed class Counterparts(int capacity)
{
    private readonly Dictionary<object, object> _first = new(capacity, ReferenceEqualityComparer.Instance);
    private readonly HashSet<Pair> _further = [];

    public int Count => _first.Count;

    /// <summary>Whether the value is null or a collection without items.</summary>
    public static bool IsEmpty(object? value)
    {
        try
        {
            return value switch
            {
                null => true,
                string => false,
                ICollection collection => collection.Count == 0,
                _ => value is IEnumerable items && !items.Cast<object?>().Any(),
            };
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // An unassigned ImmutableArray throws.
            return false;
        }
    }

    public Visit Add(object loaded, object copy, TypeShape shape)
    {
        if (loaded is ValueType || (shape.Members.Length == 0 && loaded is ICollection { Count: 0 }))
            return Visit.First;

        if (_first.TryAdd(loaded, copy))
            return shape.IsConstant(loaded) ? Judge(loaded, copy, Visit.LostConstant) : Visit.First;

        var first = _first[loaded];
        if (ReferenceEquals(first, copy) || !_further.Add(new(loaded, copy)))
            return Visit.Known;

        return Judge(first, copy, shape.IsConstant(loaded) ? Visit.LostConstant : Visit.Split);
    }

    /// <summary>Returns the object's first copy, or else the object itself.</summary>
    public object? Of(object? loaded) => loaded is null or string or ValueType
        ? loaded
        : _first.GetValueOrDefault(loaded, loaded);

    /// <summary>Whether the copy has the object that a navigation refers to, or each object of a collection.</summary>
    public bool HasTargetsOf(object navigation)
    {
        if (navigation is not IEnumerable items || navigation is string)
            return _first.ContainsKey(navigation);

        try
        {
            // A sequence can be endless.
            var targets = ((items as IDictionary)?.Values ?? items).Cast<object?>().Index();
            return targets.All(target =>
                target is { Index: < ItemPairs.MaxItems, Item: { } item } && _first.ContainsKey(item));
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return false;
        }
    }

    private static Visit Judge(object first, object other, Visit ifDistinct) =>
        first.Equals(other) || IsEmpty(other) ? Visit.Repeated : ifDistinct;

    private readonly record struct Pair(object Loaded, object Copy)
    {
        public bool Equals(Pair other) => ReferenceEquals(Loaded, other.Loaded) && ReferenceEquals(Copy, other.Copy);

        public override int GetHashCode() =>
            HashCode.Combine(RuntimeHelpers.GetHashCode(Loaded), RuntimeHelpers.GetHashCode(Copy));
    }
}
