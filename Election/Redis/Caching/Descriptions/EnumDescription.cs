using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>The meaning of an enum's numbers.</summary>
/// <param name="Name">The type's name, which is not compared.</param>
/// <param name="Numbers">The number of each member. A converter that writes names also reads numbers.</param>
/// <param name="IsText">Whether JSON has names, which parsing checks.</param>
internal sealed record EnumDescription(string Name, Dictionary<string, string> Numbers, bool IsText)
{
    /// <param name="type">The enum.</param>
    /// <param name="contract">The contract that writes it, or null if the converter of an outer type does.</param>
    public static EnumDescription Of(Type type, JsonTypeInfo? contract)
    {
        var members = MembersOf(type);
        return new(
            type.DeclaringType is { } outer ? $"{outer.Name}.{type.Name}" : type.Name,
            members.ToDictionary(each => each.Name, each => NumberInJson(each.Value, contract) ?? $"{each.Value:D}"),
            IsText: members.TrueForAll(each => NumberInJson(each.Value, contract) is null));
    }

    /// <summary>Describes a number that means something else to this build than to the writer, if any does.</summary>
    /// <remarks>A member that only one build has is harmless, if the other one does not use its number.</remarks>
    public string? FindMisread(EnumDescription? writer)
    {
        if (writer is null or { IsText: true })
            return null;

        var ownNames = Numbers.ToLookup(member => member.Value, member => member.Key);
        var allNames = Numbers.Keys.ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var names in writer.Numbers.GroupBy(member => member.Value, member => member.Key))
        {
            var agrees = ownNames.Contains(names.Key)
                ? ownNames[names.Key].Intersect(names, StringComparer.OrdinalIgnoreCase).Any()
                : !allNames.Overlaps(names);
            if (!agrees)
            {
                return $"The enum {Name} has other members than in the build that wrote the value, in which " +
                    $"{names.Key} is {names.First()}.";
            }
        }

        return null;
    }

    /// <summary>Omits a combination of flags, which has a new number whenever a flag is appended to it.</summary>
    private static List<(string Name, Enum Value)> MembersOf(Type type)
    {
        var members = Enum.GetNames(type).Select(name => (Name: name, Value: (Enum)Enum.Parse(type, name))).ToList();
        if (!type.IsDefined(typeof(FlagsAttribute), inherit: false))
            return members;

        var flags = members.Select(each => BitsOf(each.Value)).Where(ulong.IsPow2).Aggregate(0UL, (a, b) => a | b);
        return members.FindAll(each => !IsCombination(BitsOf(each.Value)));

        bool IsCombination(ulong bits) => ulong.PopCount(bits) > 1 && (bits & ~flags) == 0;

        static ulong BitsOf(Enum value) =>
            ulong.Parse(value.ToString("X"), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }

    /// <summary>Returns null if a converter writes a text. It may also write a code that is not the value.</summary>
    private static string? NumberInJson(Enum value, JsonTypeInfo? contract)
    {
        try
        {
            var json = contract is null ? value.ToString("D") : JsonSerializer.Serialize(value, contract).Trim('"');
            return Int128.TryParse(json, CultureInfo.InvariantCulture, out _) ? json : null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The application's converter need not accept every member.
            return value.ToString("D");
        }
    }
}
