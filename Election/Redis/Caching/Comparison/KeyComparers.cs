using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace AspireElection.Caching;

/// <summary>Finds out how a dictionary or a set compares its keys.</summary>
internal static class KeyComparers
{
    private static readonly ConcurrentDictionary<Type, PropertyInfo?> Properties = new();
    private static readonly ConcurrentDictionary<Type, PropertyInfo?> Wrapped = new();

    private static readonly string[] DelegateComparers =
    [
        Comparer<object>.Create((_, _) => 0).GetType().Name,
        EqualityComparer<object>.Create((_, _) => true).GetType().Name,
    ];

    /// <summary>Returns the collection's comparer, or null if it has none or an equivalent of the default.</summary>
    public static object? Of(object collection)
    {
        var comparer = Properties.GetOrAdd(collection.GetType(), FindProperty)?.GetValue(collection);

        // A sorted collection compares strings by culture by default.
        if (StringComparer.Ordinal.Equals(comparer))
            return IsSorted(collection) ? comparer : null;

        // The namespace has the default comparers, and the reference comparer of EF Core's navigations.
        var isDefault = comparer?.GetType() is { Namespace: "System.Collections.Generic" } type &&
            !DelegateComparers.Contains(type.Name);
        return isDefault ? null : comparer;
    }

    public static bool IsSorted(object collection) =>
        collection.GetType().Name.Contains("Sorted", StringComparison.Ordinal);

    /// <summary>Returns the comparer as <see cref="Of"/> does, also from behind a read-only wrapper.</summary>
    public static object? InEffect(object collection) =>
        Wrapped.GetOrAdd(collection.GetType(), FindWrapped)?.GetValue(collection) is { } inner
            ? InEffect(inner)
            : Of(collection);

    /// <summary>Tries a key in another case, because a collection need not expose its comparer.</summary>
    public static bool TreatCaseAlike(object loaded, object copy) => (loaded, copy) switch
    {
        (IDictionary { Keys: IEnumerable<string> keys } left, IDictionary right) =>
            InOtherCase(keys) is not { } key || !left.Contains(key) || right.Contains(key),
        (IReadOnlySet<string> left, ICollection<string> right) =>
            InOtherCase(left) is not { } key || !left.Contains(key) || right.Contains(key),
        _ => true,
    };

    public static string? InOtherCase(IEnumerable<string?> keys)
    {
        var key = keys.FirstOrDefault(key => key is not null && key.Any(HasCase));
        var upper = key?.ToUpperInvariant();
        return upper == key ? key?.ToLowerInvariant() : upper;
    }

    private static bool HasCase(char letter) => char.ToUpperInvariant(letter) != char.ToLowerInvariant(letter);

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A wrapper is also tried with a key.")]
    private static PropertyInfo? FindWrapped(Type type) => type.Namespace == "System.Collections.ObjectModel"
        ? type.GetProperties(Members.Declared).FirstOrDefault(property => property.Name is "Dictionary" or "Set")
        : null;

    [DynamicDependency("Comparer", typeof(Dictionary<,>))]
    [DynamicDependency("Comparer", typeof(HashSet<>))]
    [DynamicDependency("Comparer", typeof(SortedDictionary<,>))]
    [DynamicDependency("Comparer", typeof(SortedList<,>))]
    [DynamicDependency("Comparer", typeof(SortedSet<>))]
    [DynamicDependency("Comparer", typeof(ConcurrentDictionary<,>))]
    [DynamicDependency("Comparer", typeof(FrozenDictionary<,>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableDictionary<,>))]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Other collections are tried with a key.")]
    private static PropertyInfo? FindProperty(Type type) =>
        type.GetProperties().FirstOrDefault(property => property.Name is "Comparer" or "KeyComparer");
}
