using System.Text.RegularExpressions;

namespace AspireElection.Migrations;

/// <summary>The version in the name of a SQL file, which begins with the name's first number.</summary>
/// <param name="Prefix">The text before the version, such as <c>V</c> or <c>Script</c>.</param>
/// <param name="Numbers">The numbers, as a key for an ordinal comparison.</param>
/// <param name="Rest">The text after the numbers.</param>
internal sealed partial record FileVersion(string Prefix, string Numbers, string Rest)
{
    /// <summary>Sorts after any text, so that <c>1.0_a</c> precedes <c>1.0.1_a</c>.</summary>
    private const char Separator = '\uFFFF';

    private static readonly string ZeroPart = Separator + KeyOf("0");

    /// <summary>Whether the prefix is Flyway's <c>V</c>, which may follow the folder of an embedded resource.</summary>
    public bool HasLetterV => Prefix is "V" or "v" or [.., '.' or '/' or '\\', 'V' or 'v'];

    /// <summary>The numbers without trailing zeros, because <c>1.0</c> and <c>1</c> are the same version.</summary>
    public string Value => WithoutTrailingZeros(Numbers);

    /// <summary>
    /// The value including what may also be a description: the month and day of <c>2026_01_15</c>, and the letter of
    /// <c>0002a</c>. It distinguishes versions, but does not affect the order.
    /// </summary>
    public string FullValue
    {
        get
        {
            var more = FurtherParts().Match(Rest);
            var numbers = more.Groups["number"].Captures.Select(number => Separator + KeyOf(number.Value));
            return WithoutTrailingZeros(Numbers + string.Concat(numbers)) + more.Groups["letter"].Value;
        }
    }

    /// <summary>Returns null if the name has no number, or has it in a description, as <c>R__1_views</c> has.</summary>
    public static FileVersion? Of(string name)
    {
        var start = FindVersion(name);
        var prefix = name[..start];
        if (start == name.Length || prefix.Contains("__", StringComparison.Ordinal))
            return null;

        var end = EndOfVersion(name, start);
        var numbers = Array.ConvertAll(name[start..end].Replace('_', '.').Split('.'), KeyOf);
        return new(prefix, string.Join(Separator, numbers), name[end..]);
    }

    /// <summary>Whether the position is at the start, or follows the folder of a file or a resource.</summary>
    public static bool BeginsName(string path, int position) =>
        position == 0 || path[position - 1] is '.' or '/' or '\\';

    public static int EndOfDigits(string text, int position)
    {
        while (char.IsAsciiDigit(At(text, position)))
            position++;
        return position;
    }

    /// <summary>Returns a key that begins with a digit, and orders numbers of any size by value.</summary>
    public static string KeyOf(string number)
    {
        var digits = number.TrimStart('0');
        return "0" + (char)digits.Length + digits;
    }

    private static string WithoutTrailingZeros(ReadOnlySpan<char> numbers)
    {
        while (numbers.EndsWith(ZeroPart))
            numbers = numbers[..^ZeroPart.Length];
        return numbers.ToString();
    }

    // Every start reads the versions, and a pattern would take longer to compile than these methods take to run.
    private static char At(string text, int position) => position < text.Length ? text[position] : '\0';

    private static bool HasDescriptionAt(string name, int position) =>
        At(name, position) == '_' && At(name, position + 1) == '_';

    private static bool FollowsLetterV(string name, int position) =>
        position > 0 && name[position - 1] is 'V' or 'v' && BeginsName(name, position - 1);

    /// <summary>The folder before a name such as <c>V1__a</c> may have numbers too.</summary>
    private static int FindVersion(string name)
    {
        for (var start = 2; start < name.Length; start++)
        {
            if (IsFlywayVersion(name, start))
                return start;
        }

        var digit = 0;
        while (digit < name.Length && !char.IsAsciiDigit(name[digit]))
            digit++;
        return digit;
    }

    private static bool IsFlywayVersion(string name, int position)
    {
        if (!char.IsAsciiDigit(name[position]) || !FollowsLetterV(name, position))
            return false;

        while (!HasDescriptionAt(name, position) && At(name, position) is '.' or '_' or (>= '0' and <= '9'))
            position++;
        return HasDescriptionAt(name, position);
    }

    /// <summary>An underscore separates numbers only in Flyway's names. Elsewhere, it begins the description.</summary>
    private static int EndOfVersion(string name, int start)
    {
        var end = EndOfDigits(name, start);
        var last = end;
        while (At(name, last) is '.' or '_' && char.IsAsciiDigit(At(name, last + 1)))
            last = EndOfDigits(name, last + 1);
        if (HasDescriptionAt(name, last))
            return last;

        while (end < last)
        {
            var next = EndOfDigits(name, end + 1);
            var isNumber = name[end] == '.' || (FollowsLetterV(name, start) && !char.IsAsciiLetter(At(name, next)));
            if (!isNumber)
                break;

            end = next;
        }

        return end;
    }

    [GeneratedRegex(@"\A([._-](?<number>[0-9]+)(?![0-9]|[A-Za-z]{2}))*(?<letter>[a-z](?![A-Za-z]))?")]
    private static partial Regex FurtherParts();
}
