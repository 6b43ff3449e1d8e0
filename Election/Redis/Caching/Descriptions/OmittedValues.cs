using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>
/// Determines what an absent property of one type means: <c>null</c>, the <c>default</c> of a value type, or neither.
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
        if (IsNullable(property.PropertyType))
            return initial is null ? "null" : null;

        return initial?.Equals(RuntimeHelpers.GetUninitializedObject(initial.GetType())) == false ? null : "default";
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
