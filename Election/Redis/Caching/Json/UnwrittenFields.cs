using System.Collections;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>Finds lost data in the fields that a contract does not cover.</summary>
/// <remarks>The check is shallow, because such fields also refer to services, locks and parents.</remarks>
internal sealed class UnwrittenFields
{
    private readonly Dictionary<(Type, JsonTypeInfo?), FieldInfo[]> _fields = [];

    public FieldInfo? FindLost(object loaded, object copy, JsonTypeInfo? contract, HashSet<object> cut)
    {
        var type = copy.GetType();
        if (!_fields.TryGetValue((type, contract), out var fields))
        {
            fields = [.. Members.FieldsOf(type).Where(field => IsChecked(field, contract))];
            _fields[(type, contract)] = fields;
        }

        foreach (var field in fields)
        {
            if (field.GetValue(loaded) is not { } expected)
                continue;

            var isCutCycle = cut.Contains(expected) && IsWritten(field, contract);
            if (!isCutCycle && IsLost(field, expected, field.GetValue(copy)))
                return field;
        }

        return null;
    }

    private static bool IsWritten(FieldInfo field, JsonTypeInfo? contract) =>
        contract is not null && contract.Properties.Any(listed => Members.Backs(field, Members.NameOf(listed)));

    private static bool IsChecked(FieldInfo field, JsonTypeInfo? contract)
    {
        var property = Members.PropertyOf(field);
        var condition = Members.IgnoreCondition(field) ?? Members.IgnoreCondition(property);
        if (condition is not (null or JsonIgnoreCondition.Never))
            return false;

        // The other fields of a collection or a converted value may describe its layout, such as a capacity.
        if (contract is not { Kind: JsonTypeInfoKind.Object })
            return Members.IsGenerated(field);

        var listed = contract.Properties.FirstOrDefault(listed => Members.Backs(field, Members.NameOf(listed)));
        if (listed is { Get: not null })
            return listed.ShouldSerialize is null && !field.IsPublic && !Members.IsGenerated(field);

        // A contract omits a public property only on purpose.
        return field.IsPublic || (listed is null && property?.GetMethod is not { IsPublic: true });
    }

    private static bool IsLost(FieldInfo field, object loaded, object? copy) => (loaded, copy) switch
    {
        (_, null) when field.IsPublic => true,
        (Delegate, _) => false,
        (ValueType, _) when field.IsPublic => !loaded.Equals(copy),

        // A constructor may take these from the clock or at random, so only an unassigned one counts.
        (_, DateTime time) => time == default && !loaded.Equals(copy),
        (_, DateTimeOffset time) => time == default && !loaded.Equals(copy),
        (_, Guid id) => id == Guid.Empty && !loaded.Equals(copy),
        (_, long ticks) => ticks == 0 && !loaded.Equals(copy),
        (IConvertible or IFormattable, _) => !loaded.Equals(copy),
        (IQueryable, _) => false,
        (ICollection left, ICollection right) => left.Count != right.Count || !KeyComparers.Match(left, right),
        (IEnumerable left, IEnumerable right) => left.Cast<object>().Any() != right.Cast<object>().Any(),
        (IEnumerable, null) => true,
        (_, null) => !field.FieldType.IsInterface && !Members.IsFramework(field.FieldType),
        _ => false,
    };
}
