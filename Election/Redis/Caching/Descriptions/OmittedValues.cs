using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>
/// Names the value that a property of one type has if JSON lacks it: <c>null</c>, <c>default</c> or an enum's member.
/// A reader with an initializer would otherwise serve that in place of the value that the writer has omitted.
/// </summary>
internal sealed class OmittedValues(JsonTypeInfo contract)
{
    /// <summary>Returns null if the property is always written, or if the leader would report its omission.</summary>
    public string? FindOmitted(JsonPropertyInfo property)
    {
        var condition = Members.IgnoreCondition(property.AttributeProvider);
        var mayOmit = (condition ?? contract.Options.DefaultIgnoreCondition) switch
        {
            JsonIgnoreCondition.WhenWritingDefault => true,
            JsonIgnoreCondition.WhenWritingNull when IsNullable(property.PropertyType) => true,
            _ => condition is null && property.ShouldSerialize is not null,
        };
        return mayOmit ? FindWhenAbsent(property) : null;
    }

    /// <summary>Returns null if the property has an initial value. If that is unknown, it is assumed not to.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The value type already has an instance.")]
    public string? FindWhenAbsent(JsonPropertyInfo property)
    {
        var initial = Members.HoldsData(property, contract) ? ReadInitial(property) : null;
        var type = property.PropertyType;
        if (IsNullable(type))
            return initial is null ? "null" : null;

        if (initial is not null && !initial.Equals(RuntimeHelpers.GetUninitializedObject(initial.GetType())))
            return null;

        // An enum that is written by name may be renumbered, which can make another member its default.
        return type.IsEnum ? Enum.ToObject(type, 0).ToString() : "default";
    }

    private static bool IsNullable(Type type) => !type.IsValueType || Nullable.GetUnderlyingType(type) is not null;

    private object? ReadInitial(JsonPropertyInfo property)
    {
        try
        {
            return property.Get!(contract.CreateObject?.Invoke() ?? JsonSerializer.Deserialize("{}"u8, contract)!);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The type is abstract, or its constructor or getter requires a value.
            return property.AssociatedParameter?.DefaultValue;
        }
    }
}
