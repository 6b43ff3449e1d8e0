using System.Reflection;
using System.Text.Json.Serialization;

namespace AspireElection.Caching;

/// <summary>Finds the strings and value types that lose their value to <see cref="JsonIgnoreAttribute"/>.</summary>
/// <remarks>It reads fields, because an ignored getter may be slow, throw, or depend on the clock.</remarks>
internal sealed class IgnoredFields
{
    private readonly Dictionary<Type, Ignored[]> _fields = [];

    public List<string> Lost { get; } = [];

    public void Compare(object loaded, object copy)
    {
        var type = copy.GetType();
        if (!_fields.TryGetValue(type, out var fields))
            _fields[type] = fields = [.. Find(type)];

        foreach (var (field, name) in fields)
        {
            if (!Lost.Contains(name) && !Equals(field.GetValue(loaded), field.GetValue(copy)))
                Lost.Add(name);
        }
    }

    private static IEnumerable<Ignored> Find(Type type)
    {
        foreach (var field in Members.FieldsOf(type).Where(field => IsScalar(field.FieldType)))
        {
            var property = Members.PropertyOf(field);
            var isIgnored = (Members.IgnoreCondition(field) ?? Members.IgnoreCondition(property))
                is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading or JsonIgnoreCondition.WhenWriting;
            if (!isIgnored)
                continue;

            var isSetByAccessor = !field.IsInitOnly && field.Name == $"<{property?.Name}>k__BackingField";
            var isComputedOnUse = property is { CanWrite: false } && (isSetByAccessor || Members.IsLazy(field));
            if (!isComputedOnUse)
                yield return new(field, $"{Members.NameOf(type)}.{property?.Name ?? field.Name}");
        }
    }

    private static bool IsScalar(Type type) =>
        type == typeof(string) || (type.IsValueType && !Members.IsCollection(type));

    private sealed record Ignored(FieldInfo Field, string Name);
}
