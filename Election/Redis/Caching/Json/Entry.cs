using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace AspireElection.Caching;

/// <summary>An item of a collection. Only that of a dictionary has a key.</summary>
internal readonly record struct Entry(object? Key, object? Value)
{
    public static IEnumerable<Entry> AllOf(IEnumerable items, bool isDictionary)
    {
        if (isDictionary && items is IDictionary dictionary)
        {
            foreach (DictionaryEntry entry in dictionary)
                yield return new(entry.Key, entry.Value);
        }
        else
        {
            foreach (var item in items)
                yield return isDictionary ? FromPair(item) : new(Key: null, item);
        }
    }

    /// <summary>ExpandoObject, Dapper's rows and many other dictionaries implement only a generic interface.</summary>
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicProperties, typeof(KeyValuePair<,>))]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The dependency keeps both properties.")]
    private static Entry FromPair(object pair)
    {
        var type = pair.GetType();
        return new(type.GetProperty(nameof(Key))!.GetValue(pair), type.GetProperty(nameof(Value))!.GetValue(pair));
    }
}
