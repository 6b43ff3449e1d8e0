using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>What has to be compared in an instance of one type, under one contract.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = ComparedMember.Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = ComparedMember.Trimmed)]
internal sealed class TypeShape
{
    private readonly HashSet<object> _constants;
    private readonly MethodInfo? _toArray;

    public TypeShape(Type type, JsonTypeInfo? contract)
    {
        Type = type;
        Contract = contract;
        Items = Contracts.Of(contract?.ElementType, contract);
        Keys = Contracts.Of(contract?.KeyType, contract);
        var isSystem = Caching.Members.IsSystem(type);
        _toArray = Caching.Members.ToArrayOfMemory(type);
        var isMemory = _toArray is not null;
        var isCollection = isMemory || Caching.Members.IsCollection(type);
        var isDelegate = type.IsAssignableTo(typeof(Delegate));
        _constants = FindConstants(type);
        Members = isMemory || isDelegate ? [] : ComparedMember.AllOf(type, contract);
        WhenCreated = isSystem && type.Name == typeof(Lazy<>).Name ? LazyValue.Of(type) : null;
        HasReliableEquals = isSystem && (isCollection ? type.IsValueType : !type.IsGenericType);
        IsList = type.IsSZArray || (isSystem && type.Name == typeof(List<>).Name);
        IsSet = type.Name.Contains("HashSet", StringComparison.Ordinal) ||
            type.Name.StartsWith("ConcurrentBag", StringComparison.Ordinal) ||
            type.Namespace == "System.Collections.Frozen";

        var isUnderstood = isCollection || isDelegate || type == typeof(object) ||
            contract is { Kind: JsonTypeInfoKind.Object };
        IsOpaque = !isUnderstood && Members.Length == 0 && !RuntimeFeature.IsDynamicCodeSupported;
    }

    public Type Type { get; }

    public JsonTypeInfo? Contract { get; }

    public JsonTypeInfo? Items { get; }

    public JsonTypeInfo? Keys { get; }

    public ComparedMember[] Members { get; }

    /// <summary>For a <see cref="Lazy{T}"/>, what replaces its members if either side has its value.</summary>
    public LazyValue? WhenCreated { get; }

    /// <summary>Whether Equals shows equality. An application's may compare only an ID.</summary>
    public bool HasReliableEquals { get; }

    /// <summary>Whether it is an array or a <see cref="List{T}"/>, which has no comparer.</summary>
    public bool IsList { get; }

    /// <summary>Whether the order of the items has no meaning.</summary>
    public bool IsSet { get; }

    /// <summary>Whether only Equals is left, because Native AOT has removed the metadata of the fields.</summary>
    public bool IsOpaque { get; }

    /// <summary>Whether a static member of the type has this instance, as in an enum-like class.</summary>
    public bool IsConstant(object value) => _constants.Count > 0 && _constants.Contains(value);

    public IEnumerable? ItemsOf(object value) => (_toArray?.Invoke(value, null) ?? value) as IEnumerable;

    private static HashSet<object> FindConstants(Type? type)
    {
        const BindingFlags Static = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;
        var constants = new HashSet<object>(ReferenceEqualityComparer.Instance);
        while (type is { IsValueType: false } && !Caching.Members.IsSystem(type))
        {
            var fields = type.GetFields(Static).Where(field => field.IsInitOnly && field.FieldType == type);
            constants.UnionWith(fields.Select(field => field.GetValue(null)).OfType<object>());
            type = type.BaseType;
        }

        return constants;
    }

    internal sealed record LazyValue(Func<object, bool> IsCreated, ComparedMember[] Members)
    {
        public static LazyValue? Of(Type type) =>
            type.GetProperty("IsValueCreated") is { } isCreated && type.GetProperty("Value") is { } value
                ? new(lazy => (bool)isCreated.GetValue(lazy)!, [new(value.GetValue, Place: null, MemberRole.Written)])
                : null;
    }
}
