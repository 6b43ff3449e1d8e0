using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Names and classifies the types and members of a cached value.</summary>
internal static class Members
{
    public const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public static string NameOf(Type type) => type.IsGenericType
        ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>"
        : type.Name;

    public static string NameOf(JsonPropertyInfo property) =>
        (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;

    /// <summary>Returns the name in the source code, also if the compiler generated the field.</summary>
    public static string NameOf(FieldInfo field) => IsGenerated(field) ? field.Name[1..].Split('>')[0] : field.Name;

    public static bool IsGenerated(FieldInfo field) => field.Name.StartsWith('<');

    public static bool IsCollection(Type type) => type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable));

    public static bool IsFramework(Type type) => type.Namespace?.Split('.')[0] is "System" or "Microsoft";

    /// <summary>Whether the type belongs to the runtime. An application's namespace can begin with Microsoft.</summary>
    public static bool IsSystem(Type type) => type.Namespace?.Split('.')[0] is "System";

    /// <summary>Treats an EF Core proxy as its entity, to which it adds no data.</summary>
    public static Type TypeOf(object value) => WithoutProxy(value.GetType());

    public static Type WithoutProxy(Type type) =>
        type is { Namespace: "Castle.Proxies", BaseType: { } entity } ? entity : type;

    /// <summary>Returns null unless the type is a memory, which JSON writes as an array but is no sequence.</summary>
    [DynamicDependency("ToArray", typeof(Memory<>))]
    [DynamicDependency("ToArray", typeof(ReadOnlyMemory<>))]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "The dependencies keep the method.")]
    public static MethodInfo? ToArrayOfMemory(Type type) =>
        IsSystem(type) && type.Name is "Memory`1" or "ReadOnlyMemory`1" ? type.GetMethod("ToArray") : null;

    /// <summary>Whether the field's name follows a convention for the property's backing field.</summary>
    public static bool Backs(FieldInfo field, string property)
    {
        var name = NameOf(field);
        var bare = name.StartsWith("m_", StringComparison.Ordinal) ? name[2..] : name.TrimStart('_');
        return bare.Equals(property, StringComparison.OrdinalIgnoreCase);
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The contract also lists ignored properties.")]
    public static PropertyInfo? PropertyOf(FieldInfo field) =>
        field.DeclaringType!.GetProperties(Declared).FirstOrDefault(property => Backs(field, property.Name));

    /// <summary>Whether the field is declared like one that is computed on first use.</summary>
    public static bool IsLazy(FieldInfo field) =>
        field is { IsPrivate: true, IsInitOnly: false } &&
        !IsGenerated(field) &&
        new NullabilityInfoContext().Create(field).ReadState == NullabilityState.Nullable;

    public static JsonIgnoreCondition? IgnoreCondition(ICustomAttributeProvider? member) =>
        member?.GetCustomAttributes(typeof(JsonIgnoreAttribute), inherit: false) is [JsonIgnoreAttribute ignore]
            ? ignore.Condition
            : null;

    /// <summary>Whether JSON has the property under its name, unless it omits its value.</summary>
    public static bool IsWritten(JsonPropertyInfo property)
    {
        var member = property.AttributeProvider;
        var condition = IgnoreCondition(member);
        if (property.Get is null || property.IsExtensionData || condition == JsonIgnoreCondition.WhenWriting)
            return false;

        var options = property.Options;
        var ignoresReadOnly = member is FieldInfo ? options.IgnoreReadOnlyFields : options.IgnoreReadOnlyProperties;
        var isPlainReadOnly = property.Set is null && condition is null && !IsCollection(property.PropertyType);
        return !(ignoresReadOnly && isPlainReadOnly);
    }

    /// <summary>Whether parsing assigns the property.</summary>
    public static bool IsAssigned(JsonPropertyInfo property) =>
        property.Set is not null || property.AssociatedParameter is not null;

    /// <summary>Whether parsing assigns or fills the property, or would need to.</summary>
    public static bool HoldsData(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        if (IsAssigned(property))
            return true;

        var handling = property.ObjectCreationHandling ??
            owner.PreferredPropertyObjectCreationHandling ?? owner.Options.PreferredObjectCreationHandling;
        var hasSetter = property.AttributeProvider is PropertyInfo { CanWrite: true };
        return handling == JsonObjectCreationHandling.Populate ||
            (hasSetter && !owner.Options.IgnoreReadOnlyProperties);
    }

    /// <summary>Lists the fields, including inherited ones, except for the framework's non-public fields.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A trimmed field is only not checked.")]
    public static IEnumerable<FieldInfo> FieldsOf(Type? type) => type is null
        ? []
        : type.GetFields(Declared).Where(field => field.IsPublic || !IsFramework(type)).Concat(FieldsOf(type.BaseType));
}
