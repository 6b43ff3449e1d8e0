using System.Collections.Concurrent;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Keeps the shapes of a cache's types from one load to the next.</summary>
internal sealed class TypeShapes
{
    private readonly ConcurrentDictionary<TypeUse, TypeShape> _shapes = new();

    public TypeShape Of(Type actual, JsonTypeInfo? declared) => _shapes.GetOrAdd(new(actual, declared), static key =>
    {
        var type = Members.WithoutProxy(key.Actual);
        return new TypeShape(type, Contracts.Narrow(key.Declared, type));
    });
}
