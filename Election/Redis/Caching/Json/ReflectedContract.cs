using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Creates the contracts of a cache whose options have none.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Validated)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Validated)]
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Validated)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Validated)]
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = Validated)]
internal static class ReflectedContract
{
    private const string Validated = "The options are invalid if they have no contract and reflection is disabled.";

    private static JsonSerializerOptions Options => field ??= new(JsonSerializerOptions.Web)
    {
        IncludeFields = true,
        TypeInfoResolver = JsonSerializerOptions.Web.TypeInfoResolver!.WithAddedModifier(Extend),
    };

    private static JsonSerializerOptions CaseSensitiveNodes => field ??= JsonNodes.WithCaseSensitiveKeys(Options);

    /// <summary>Omits computed properties, which may depend on the clock or on a constructor's links.</summary>
    private static JsonSerializerOptions StoredOnly => field ??= CreateStoredOnly();

    public static JsonTypeInfo<T> Plain<T>() => JsonSerializerOptions.Web.GetTypeInfo<T>();

    /// <summary>Adds public fields to the web defaults, and restores what an entity encapsulates.</summary>
    public static JsonTypeInfo<T> Extended<T>(bool hasCaseSensitiveNodes = false)
    {
        try
        {
            var options = hasCaseSensitiveNodes ? CaseSensitiveNodes : Options;
            options.MakeReadOnly();
            return options.GetTypeInfo<T>();
        }
        catch (Exception error) when (error is InvalidOperationException or NotSupportedException)
        {
            // For example, a field and a property have the same name in JSON.
            return Plain<T>();
        }
    }

    private static JsonSerializerOptions CreateStoredOnly()
    {
        var options = new JsonSerializerOptions(Options)
        {
            TypeInfoResolver = Options.TypeInfoResolver!.WithAddedModifier(contract =>
            {
                foreach (var property in contract.Properties.Where(property => !Members.IsAssigned(property)))
                    property.Get = null;
            }),
        };
        options.MakeReadOnly();
        return options;
    }

    private static void Extend(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || Members.IsFramework(contract.Type))
            return;

        ChooseConstructor(contract);
        foreach (var property in contract.Properties.ToArray())
        {
            if (IsUnsupportedField(property))
            {
                contract.Properties.Remove(property);
                continue;
            }

            var isIgnored = property.Get is null ||
                Members.IgnoreCondition(property.AttributeProvider) == JsonIgnoreCondition.WhenReading;
            if (isIgnored || Members.IsAssigned(property))
                continue;

            if (FindSetter(property) is { } setter && !IsLeftToConstructor(property, contract))
                property.Set = setter;
        }
    }

    private static bool IsUnsupportedField(JsonPropertyInfo property) =>
        property is { AttributeProvider: FieldInfo { FieldType: var type }, CustomConverter: null } &&
        (type.IsAssignableTo(typeof(Delegate)) || type.IsAssignableTo(typeof(MemberInfo)));

    /// <summary>Uses a non-public parameterless constructor if the serializer can call no other.</summary>
    private static void ChooseConstructor(JsonTypeInfo contract)
    {
        var bound = contract.Properties.Count(property => property.AssociatedParameter is not null);
        var isCallable = contract.ConstructorAttributeProvider is ConstructorInfo chosen &&
            chosen.GetParameters().Length == bound;
        if (isCallable || contract.Type.IsAbstract)
            return;

        if (contract.Type.GetConstructor(Members.Declared, Type.EmptyTypes) is { } constructor)
            contract.CreateObject = () => constructor.Invoke(null);
    }

    private static Action<object, object?>? FindSetter(JsonPropertyInfo property)
    {
        if (property.AttributeProvider is PropertyInfo { CanWrite: true } writable)
        {
            var storage = FindField(property);
            return Setter(property, writable.PropertyType, owner => storage?.GetValue(owner), writable.SetValue);
        }

        var field = property.AttributeProvider as FieldInfo ?? FindField(property);
        return field is null ? null : Setter(property, field.FieldType, field.GetValue, field.SetValue);
    }

    private static FieldInfo? FindField(JsonPropertyInfo property)
    {
        var name = Members.NameOf(property);
        return Members.FieldsOf(property.DeclaringType).FirstOrDefault(field => IsAutomatic(field) || HasItems(field));

        // The field is writable if the getter computes it on first use.
        bool IsAutomatic(FieldInfo field) => field.Name == $"<{name}>k__BackingField" &&
            (field.IsInitOnly || property.AttributeProvider is PropertyInfo { CanWrite: true });

        bool HasItems(FieldInfo field) =>
            Members.IsCollection(field.FieldType) && Members.IsCollection(property.PropertyType) &&
            Members.Backs(field, name) && !Members.IsGenerated(field) && !Members.IsLazy(field);
    }

    /// <summary>Keeps a constructor's collection if it has the parsed items, or else its type and comparer.</summary>
    private static Action<object, object?> Setter(
        JsonPropertyInfo property, Type type, Func<object, object?> get, Action<object, object?> set)
    {
        if (!Members.IsCollection(type))
            return set;

        // An unassigned ImmutableArray throws when it is read.
        var unassigned = Array.CreateInstance(type, 1).GetValue(0);
        return (owner, parsed) =>
        {
            var initial = get(owner);
            var isComparable = property.CustomConverter is null && !Equals(initial, unassigned);
            if (isComparable && BuiltCollection.Matches(initial, parsed, property.PropertyType, StoredOnly))
                return;

            var comparer = initial is null ? null : KeyComparers.Of(initial);
            if (parsed is null || (comparer is null && type.IsInstanceOfType(parsed)))
            {
                set(owner, parsed);
                return;
            }

            // The initial collection is replaced, not filled, because other objects may share it.
            object[] arguments = comparer is null ? [parsed] : [parsed, comparer];
            if ((initial?.GetType() ?? type).GetConstructor(Type.GetTypeArray(arguments)) is { } constructor)
                set(owner, constructor.Invoke(arguments));
        };
    }

    /// <summary>Whether parsing would damage what a constructor builds, such as an index or a frozen set.</summary>
    private static bool IsLeftToConstructor(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var type = property.PropertyType;
        if (property.CustomConverter is not null || type.IsValueType)
            return false;

        if (Members.IsCollection(type))
            return !CanCreateCollection(type);

        if (property.AttributeProvider is PropertyInfo { CanWrite: true })
            return false;

        var isCreatedFromArguments = owner.CreateObject is null;
        return type == typeof(object) || (isCreatedFromArguments && type != typeof(string));
    }

    private static bool CanCreateCollection(Type type)
    {
        try
        {
            var contract = JsonSerializerOptions.Web.GetTypeInfo(type);
            if (contract.Kind != JsonTypeInfoKind.None)
                JsonSerializer.Deserialize(contract.Kind == JsonTypeInfoKind.Enumerable ? "[]" : "{}", contract);

            return true;
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }
}
