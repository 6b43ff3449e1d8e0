using System.Collections;
using System.Collections.Specialized;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

internal enum MemberRole
{
    /// <summary>A member that JSON writes, or the field behind it.</summary>
    Written,

    /// <summary>State that JSON does not see, and that only a constructor or a setter can rebuild.</summary>
    Private,

    /// <summary>A member that the contract omits on purpose.</summary>
    Ignored,
}

/// <summary>A property or a field, which must be equal in a loaded object and its copy.</summary>
/// <param name="Get">Reads it from its owner.</param>
/// <param name="Place">Its name in messages, or null if the member that holds its owner is more helpful.</param>
/// <param name="Role">How JSON treats it.</param>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimmed)]
internal sealed record ComparedMember(Func<object, object?> Get, string? Place, MemberRole Role)
{
    public const string Trimmed = "A trimmed member is unused. The manual describes the limits of Native AOT.";

    public JsonTypeInfo? Contract { get; private init; }

    /// <summary>Whether its getter may return something else at each call.</summary>
    public bool IsComputed { get; private init; }

    public bool IsExtensionData { get; private init; }

    /// <summary>Whether JSON writes a given owner's value, if that depends on the value.</summary>
    public Func<object, object?, bool>? IsWritten { get; private init; }

    /// <summary>Calls the getter or method that may assign the field on first use.</summary>
    public Func<object, object?>? Fill { get; private init; }

    /// <summary>Lists the properties before the fields, which their getters may assign.</summary>
    public static ComparedMember[] AllOf(Type type, JsonTypeInfo? contract)
    {
        var fields = FieldsOf(type).ToArray();
        if (contract is not { Kind: JsonTypeInfoKind.Object })
        {
            var cases = UnionCase.AllOf(contract).Select(each =>
                new ComparedMember(each.Get, Place: null, MemberRole.Written) { Contract = each.Contract });
            return [.. cases, .. fields.Select(field => OfField(field, contract: null))];
        }

        var written = contract.Properties.Where(IsRestorable).OrderByDescending(Members.IsAssigned).ToArray();
        var uncovered = fields.Where(field => !written.Any(property => Covers(property, field)));
        return
        [
            .. written.Select(property => OfProperty(property, contract)),
            .. uncovered.Select(field => OfField(field, contract)),
            .. IgnoredWithoutField(contract, fields),
        ];
    }

    private static bool IsRestorable(JsonPropertyInfo property) =>
        property.Get is not null && !IsIgnored(property.AttributeProvider);

    private static bool IsIgnored(ICustomAttributeProvider? member) => Members.IgnoreCondition(member)
        is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading or JsonIgnoreCondition.WhenWriting;

    /// <summary>Whether the property's getter is the only way to read the field.</summary>
    private static bool Covers(JsonPropertyInfo property, FieldInfo field)
    {
        var name = Members.NameOf(property);
        return property.DeclaringType == field.DeclaringType &&
            (field.Name == name || field.Name == $"<{name}>k__BackingField");
    }

    private static string PlaceOf(Type owner, string name) => $"{Members.NameOf(owner)}.{name}";

    private static ComparedMember OfProperty(JsonPropertyInfo property, JsonTypeInfo owner) =>
        new(property.Get!, PlaceOf(property.DeclaringType, Members.NameOf(property)), MemberRole.Written)
        {
            Contract = Contracts.Of(property, owner),
            IsComputed = !Members.IsAssigned(property),
            IsExtensionData = property.IsExtensionData,
            IsWritten = property.ShouldSerialize,
        };

    private static ComparedMember OfField(FieldInfo field, JsonTypeInfo? contract)
    {
        var owner = field.DeclaringType!;
        var property = Members.PropertyOf(field);
        var listed = contract?.Properties.FirstOrDefault(listed => Members.Backs(field, Members.NameOf(listed)));
        var isPublic = property?.GetMethod is { IsPublic: true };
        var place = Members.IsSystem(owner) ? null : PlaceOf(owner, isPublic ? property!.Name : Members.NameOf(field));
        return new(field.GetValue, place, FindRole()) { Fill = FindFill(field, property) };

        MemberRole FindRole()
        {
            if (IsIgnored(field) || IsIgnored(property))
                return MemberRole.Ignored;

            if (listed is not null && IsRestorable(listed))
                return listed.ShouldSerialize is null ? MemberRole.Written : MemberRole.Ignored;

            // A contract omits a public property only on purpose.
            return contract is not null && isPublic ? MemberRole.Ignored : MemberRole.Private;
        }
    }

    private static Func<object, object?>? FindFill(FieldInfo field, PropertyInfo? property)
    {
        if (field.IsInitOnly)
            return null;

        if (property is { CanWrite: false } && property.GetIndexParameters() is [])
            return property.GetValue;

        // A common base class of entities keeps its hash code once a set or a query has requested it.
        var isHashCode =
            field.FieldType == typeof(int?) && field.Name.Contains("hash", StringComparison.OrdinalIgnoreCase);
        return isHashCode ? owner => owner.GetHashCode() : null;
    }

    /// <summary>Native AOT removes the metadata of fields, but a generated contract keeps that of properties.</summary>
    private static IEnumerable<ComparedMember> IgnoredWithoutField(JsonTypeInfo contract, FieldInfo[] fields)
    {
        if (RuntimeFeature.IsDynamicCodeSupported || fields.Any(field => !field.IsPublic))
            yield break;

        foreach (var ignored in contract.Properties.Where(property => !IsRestorable(property)))
        {
            if (ignored.AttributeProvider is not PropertyInfo { CanRead: true } property)
                continue;

            var place = PlaceOf(ignored.DeclaringType, property.Name);
            yield return new(owner => ReadOrNull(property, owner), place, MemberRole.Ignored) { IsComputed = true };
        }
    }

    private static object? ReadOrNull(PropertyInfo property, object owner)
    {
        try
        {
            return property.GetValue(owner);
        }
        catch (TargetInvocationException)
        {
            // The application may ignore the property because it throws.
            return null;
        }
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(Members.Declared).Where(HoldsState).Concat(FieldsOf(type.BaseType));

    private static bool HoldsState(FieldInfo field)
    {
        var owner = field.DeclaringType!;
        if (ConsistsOfItems(owner))
            return owner.Name == "Grouping`2" && Members.Backs(field, nameof(IGrouping<,>.Key));

        // Readers do not change the value, so its events are never raised. EF Core's lazy loader ends with its scope.
        return owner.GetEvent(field.Name, Members.Declared) is null && !Members.Backs(field, "LazyLoader");
    }

    /// <summary>Whether the type's fields only describe the layout of its items, such as a capacity.</summary>
    private static bool ConsistsOfItems(Type type)
    {
        if (!type.IsAssignableTo(typeof(IEnumerable)) || type.IsAssignableTo(typeof(NameObjectCollectionBase)))
            return false;

        var isGenerated = type.Name.StartsWith('<');
        return isGenerated || type.Namespace?.Split('.') is
            ["System"] or
            ["System", "Collections" or "Linq" or "Dynamic", ..] or
            ["Microsoft", "EntityFrameworkCore", ..];
    }
}
