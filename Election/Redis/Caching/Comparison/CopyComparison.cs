using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>
/// Compares a loaded value with its parsed copy: first along the contract that wrote it, and then in every field that
/// the contract omits. Whatever is not shown to be equal is a difference.
/// </summary>
/// <param name="shapes">Lists the members of each type.</param>
/// <param name="losses">Describes a difference, unless the application accepts it.</param>
/// <param name="cutsCycles">Whether the contract writes null for a reference that leads back.</param>
/// <param name="expectedObjects">The likely number of objects, which saves growing a large table.</param>
internal sealed class CopyComparison(TypeShapes shapes, Losses losses, bool cutsCycles, int expectedObjects = 0)
{
    private readonly Counterparts _counterparts = new(expectedObjects);
    private readonly HashSet<object> _ancestors = new(ReferenceEqualityComparer.Instance);
    private readonly List<Unwritten> _navigations = [];
    private List<Unwritten> _unwritten = [];
    private Unwritten? _current;
    private bool _isInRepeatedObject;
    private bool _hasCutCycle;
    private string? _computedDifference;
    private string? _lostConstant;
    private string? _splitInstance;

    public int ObjectCount => _counterparts.Count;

    /// <summary>Returns the most serious difference, or null if there is none.</summary>
    public CopyDifference? FindDifference(object? loaded, object? copy, JsonTypeInfo? contract, string place)
    {
        var difference = Compare(loaded, copy, contract, place) ?? CompareUnwritten() ?? CheckNavigations();
        if ((difference ?? _computedDifference) is { } loss)
            return new(loss);

        // A contract that cuts a cycle has requested a tree, in which an object appears once for each path to it.
        if (_hasCutCycle)
            return null;

        if (_lostConstant is not null)
            return new(_lostConstant);

        return _splitInstance is null ? null : new(_splitInstance, OnlyRepeatsInstance: true);
    }

    /// <summary>Chooses between differences, so that the result does not depend on the order of the rows.</summary>
    private static string? Least(string? left, string? right) =>
        left is null || (right is not null && string.CompareOrdinal(right, left) < 0) ? right : left;

    private string? Compare(object? loaded, object? copy, JsonTypeInfo? contract, string place)
    {
        if (loaded is null)
            return copy is null ? null : losses.Changed(place);

        if (copy is null && _ancestors.Contains(loaded))
        {
            _hasCutCycle = true;
            return null;
        }

        if (copy is null)
            return losses.Changed(place);

        try
        {
            if (Leaves.AreEqual(loaded, copy) is not { } areEqual)
                return CompareComposite(loaded, copy, contract, place);

            return areEqual ? null : DescribeLeaf(loaded, copy, place);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The application's getters and enumerators can throw any exception.
            return losses.Changed(place);
        }
    }

    private string? DescribeLeaf(object loaded, object copy, string place) => (loaded, copy) switch
    {
        (JsonNode, JsonNode) => losses.ChangedNode(place),
        (not JsonElement, JsonElement or JsonNode) => losses.OtherType(place, loaded, copy),
        _ => losses.Changed(place),
    };

    private string? CompareComposite(object loaded, object copy, JsonTypeInfo? contract, string place)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var shape = shapes.Of(copy.GetType(), contract);
        var isSameType = loaded.GetType() == copy.GetType() || Members.TypeOf(loaded) == shape.Type;
        if (shape.HasReliableEquals && loaded.Equals(copy))
            return null;

        // An array may return as a list, if readers only know an interface of both.
        if (!isSameType && !(loaded is IEnumerable && copy is IEnumerable && contract?.Type.IsInterface != false))
            return losses.OtherType(place, loaded, copy);

        var visit = _counterparts.Add(loaded, copy, shape);
        if (visit == Visit.Split && !_isInRepeatedObject)
            _splitInstance = Least(_splitInstance, losses.Split(place, loaded));

        if (visit == Visit.LostConstant && !_isInRepeatedObject)
            _lostConstant = Least(_lostConstant, losses.LostConstant(place, loaded));

        if (visit == Visit.Known || ReferenceEquals(loaded, copy))
            return null;

        var wasInRepeatedObject = _isInRepeatedObject;
        var isAncestor = cutsCycles && _current is null && _ancestors.Add(loaded);
        _isInRepeatedObject |= visit != Visit.First;
        try
        {
            return CompareContent(loaded, copy, shape, place) ??
                (isSameType ? CompareMembers(loaded, copy, shape, place) : null);
        }
        finally
        {
            _isInRepeatedObject = wasInRepeatedObject;
            if (isAncestor)
                _ancestors.Remove(loaded);
        }
    }

    private string? CompareContent(object loaded, object copy, TypeShape shape, string place)
    {
        if (shape is { Contract: { Kind: JsonTypeInfoKind.Object, Properties.Count: 0 } } && loaded is ITuple)
            return losses.TupleFields(place, shape.Type);

        if (shape.IsOpaque)
            return loaded.Equals(copy) ? null : losses.Changed(place);

        if (loaded is Delegate function)
            return CompareDelegates(function, (Delegate)copy, place);

        if (shape.IsList && loaded.GetType() == shape.Type)
            return CompareLists((IList)loaded, (IList)copy, shape.Items, place);

        return shape.ItemsOf(loaded) is { } left && shape.ItemsOf(copy) is { } right
            ? CompareItems(left, right, shape, place)
            : null;
    }

    /// <summary>Most collections are short lists, for which enumerators would cost more than the items.</summary>
    private string? CompareLists(IList loaded, IList copy, JsonTypeInfo? items, string place)
    {
        if (loaded.Count != copy.Count)
            return losses.Changed(place);

        string? least = null;
        for (var index = 0; index < loaded.Count; index++)
            least = Least(least, Compare(loaded[index], copy[index], items, place));

        return least;
    }

    private string? CompareItems(IEnumerable loaded, IEnumerable copy, TypeShape shape, string place)
    {
        if (!HaveSameComparer(loaded, copy, place) && losses.Comparer(place) is { } lostComparer)
            return lostComparer;

        // A lookup of plain values is common, and pairing its entries would cost more than comparing them.
        if (loaded is IDictionary left && copy is IDictionary right && Leaves.HaveEqualEntries(left, right))
            return null;

        string? least = null;
        foreach (var (expected, actual) in ItemPairs.Of(loaded, copy, shape, shapes, _counterparts))
        {
            if (expected is not { } first || actual is not { } second)
                return losses.Changed(place);

            var difference = Compare(first.Key, second.Key, shape.Keys, place);
            least = Least(least, difference ?? Compare(first.Value, second.Value, shape.Items, place));
        }

        return least;
    }

    private bool HaveSameComparer(object loaded, object copy, string place)
    {
        var expected = KeyComparers.InEffect(loaded);
        var actual = KeyComparers.InEffect(copy);
        var isSame = Equals(expected, actual) || Compare(expected, actual, contract: null, place) is null;
        return isSame && KeyComparers.TreatCaseAlike(loaded, copy);
    }

    private string? CompareDelegates(Delegate loaded, Delegate copy, string place)
    {
        var callsSameMethod = loaded.HasSingleTarget && copy.HasSingleTarget && loaded.Method == copy.Method;
        return callsSameMethod ? Compare(loaded.Target, copy.Target, contract: null, place) : losses.Changed(place);
    }

    private string? CompareMembers(object loaded, object copy, TypeShape shape, string place)
    {
        var members = shape.WhenCreated is { } lazy && (lazy.IsCreated(loaded) || lazy.IsCreated(copy))
            ? lazy.Members
            : shape.Members;
        foreach (var member in members)
        {
            var expected = member.Get(loaded);
            if (CompareMember(loaded, copy, expected, member, member.Place ?? place) is not { } difference)
                continue;

            if (!member.IsComputed)
                return difference;

            // A computed property usually repeats the difference of another member, which is the one to name.
            if (!IsVolatile(loaded, expected, member))
                _computedDifference = Least(_computedDifference, difference);
        }

        return null;
    }

    private string? CompareMember(object loaded, object copy, object? expected, ComparedMember member, string place)
    {
        var actual = member.Get(copy);
        if (member.Fill is { } fill && (actual is null) != (expected is null))
        {
            fill(actual is null ? copy : loaded);
            expected = member.Get(loaded);
            actual = member.Get(copy);
        }

        if (member.IsExtensionData && expected is ICollection { Count: 0 } && actual is null)
            return null;

        var isOmitted = member.IsWritten?.Invoke(loaded, expected) == false;
        if (member.Role == MemberRole.Written && !isOmitted)
            return Compare(expected, actual, member.Contract, place);

        if (Leaves.IsEqualLeaf(expected, actual) || ReferenceEquals(expected, actual))
            return null;

        if (losses.IsAccepted(place) || (member.IsComputed && IsVolatile(loaded, expected, member)))
            return null;

        // These wait until the written objects are paired, to which an index or a navigation refers.
        var isIgnored = member.Role == MemberRole.Ignored || isOmitted;
        _unwritten.Add(new(expected, actual, _current?.Place ?? place, isIgnored, _isInRepeatedObject));
        return null;
    }

    /// <summary>A property that is computed from the clock also differs between two reads of one object.</summary>
    private bool IsVolatile(object loaded, object? firstRead, ComparedMember member)
    {
        var comparison = new CopyComparison(shapes, Losses.Strict, cutsCycles);
        return comparison.FindDifference(firstRead, member.Get(loaded), member.Contract, place: "") is not null;
    }

    /// <summary>Works level by level, so that a long chain of private references cannot exhaust the stack.</summary>
    private string? CompareUnwritten()
    {
        string? difference = null;
        while (difference is null && _unwritten.Count > 0)
        {
            var level = _unwritten;
            _unwritten = [];
            foreach (var member in level)
                difference = Least(difference, CompareUnwritten(member));
        }

        return difference;
    }

    private string? CompareUnwritten(Unwritten member)
    {
        if (member.IsIgnored && Counterparts.IsEmpty(member.Copy) && !Counterparts.IsEmpty(member.Loaded))
        {
            _navigations.Add(member);
            return null;
        }

        _current = member;
        _isInRepeatedObject = member.IsInRepeatedObject;
        if (Compare(member.Loaded, member.Copy, contract: null, member.Place) is null)
            return null;

        return member.IsIgnored ? losses.Ignored(member.Place) : losses.Changed(member.Place);
    }

    /// <summary>An ignored reference loses no data if readers find its objects elsewhere in the value.</summary>
    private string? CheckNavigations() => _navigations
        .Where(member => !_counterparts.HasTargetsOf(member.Loaded!))
        .Select(member => losses.Ignored(member.Place))
        .Aggregate((string?)null, Least);

    /// <summary>The two values of a member that JSON does not restore.</summary>
    private readonly record struct Unwritten(
        object? Loaded, object? Copy, string Place, bool IsIgnored, bool IsInRepeatedObject);
}
