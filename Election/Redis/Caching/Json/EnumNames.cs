using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Caching;

/// <summary>An enum's value in a cached value.</summary>
/// <param name="Property">The nearest property's name in JSON, in lowercase.</param>
/// <param name="Value">A member, a combination of flags, or an undefined number.</param>
/// <param name="Contract">The contract that writes it, or null if the converter of an outer type does.</param>
internal readonly record struct EnumUse(string Property, Enum Value, JsonTypeInfo? Contract)
{
    /// <summary>A survey hashes each use in the value, for which the name's full hash would cost the most.</summary>
    public override int GetHashCode() => (Value.GetHashCode() * 31) + Property.Length;
}

/// <summary>
/// Records the name of each number that JSON has for an enum, and checks that a reader's enums agree. The format is
/// <c>PROPERTY/ENUM/NUMBER=NAME,NUMBER=NAME</c> with a semicolon between enums. An enum is found by its property,
/// because another build or project may give its type another name.
/// </summary>
internal static class EnumNames
{
    /// <summary>Returns null if JSON has no number for any member.</summary>
    public static string? Format(IEnumerable<EnumUse> uses)
    {
        // An enum without numbers is listed too, so that a reader does not take another one of that property for it.
        var enums = uses.SelectMany(SplitFlags)
            .GroupBy(use => $"{Escape(use.Property)}/{TypeNameOf(use)}")
            .Select(group => (Place: group.Key, Names: group.Select(FormatName).OfType<string>().Distinct().ToList()))
            .ToList();
        return enums.Exists(each => each.Names.Count > 0)
            ? string.Join(';', enums.Select(each => $"{each.Place}/{string.Join(',', each.Names)}"))
            : null;
    }

    /// <summary>Describes an enum to which this build gives another meaning than the writer, or returns null.</summary>
    public static string? FindMisread(string recorded, IEnumerable<EnumUse> parsed)
    {
        var enums = recorded.Split(';').Select(Recorded.Parse).ToLookup(each => each.Property);
        foreach (var use in parsed.SelectMany(SplitFlags))
        {
            var ofProperty = enums[Escape(use.Property)];
            var ofType = ofProperty.Where(each => each.Type == TypeNameOf(use)).ToList();

            // A converter that writes names also reads numbers.
            var number = NumberInJson(use) ?? use.Value.ToString("D");
            var names = (ofType.Count > 0 ? ofType : ofProperty).SelectMany(each => each.Names[number]).ToList();
            if (names.Count > 0 && !names.Exists(name => Agrees(use.Value, name)))
            {
                return $"The enum {use.Value.GetType().Name} has other members than in the build that wrote the " +
                    $"value, in which {number} is {names[0]}.";
            }
        }

        return null;
    }

    private static bool Agrees(Enum value, string name)
    {
        var type = value.GetType();
        if (Enum.TryParse(type, name, out var named) || Enum.TryParse(type, name, ignoreCase: true, out named))
            return value.Equals(named);

        // A member that the writer has appended is only a number for this build.
        return !Enum.IsDefined(type, value);
    }

    private static string Escape(string text) => Uri.EscapeDataString(text);

    private static string TypeNameOf(EnumUse use)
    {
        var type = use.Value.GetType();
        return Escape(type.DeclaringType is { } outer ? $"{outer.Name}.{type.Name}" : type.Name);
    }

    private static string? FormatName(EnumUse use) =>
        Enum.GetName(use.Value.GetType(), use.Value) is { } name && NumberInJson(use) is { } number
            ? $"{number}={Escape(name)}"
            : null;

    /// <summary>Returns null if a converter writes a text. It may also write a code that is not the value.</summary>
    private static string? NumberInJson(EnumUse use)
    {
        if (use.Contract is null)
            return use.Value.ToString("D");

        try
        {
            var json = JsonSerializer.Serialize(use.Value, use.Contract).Trim('"');
            return Int128.TryParse(json, CultureInfo.InvariantCulture, out _) ? json : null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The application's converter need not accept a single flag.
            return use.Value.ToString("D");
        }
    }

    /// <summary>Lists each flag, because a combination has a new number whenever a flag is appended to it.</summary>
    private static IEnumerable<EnumUse> SplitFlags(EnumUse use)
    {
        var type = use.Value.GetType();
        if (!type.IsDefined(typeof(FlagsAttribute), inherit: false))
            return [use];

        var bits = ulong.Parse(use.Value.ToString("X"), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        var flags = Enumerable.Range(0, 64)
            .Where(bit => (bits & (1UL << bit)) != 0)
            .Select(bit => use with { Value = (Enum)Enum.ToObject(type, 1UL << bit) })
            .ToList();
        return flags.Count > 0 && flags.TrueForAll(flag => Enum.IsDefined(type, flag.Value)) ? flags : [use, .. flags];
    }

    private sealed record Recorded(string Property, string? Type, ILookup<string, string> Names)
    {
        public static Recorded Parse(string text)
        {
            var fields = text.Split('/');
            var names = fields[^1].Split(',').Select(name => name.Split('=')).Where(pair => pair.Length == 2);
            return new(
                fields[0],
                fields.ElementAtOrDefault(1),
                names.ToLookup(pair => pair[0], pair => Uri.UnescapeDataString(pair[1])));
        }
    }
}
