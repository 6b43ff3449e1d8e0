using System.Text.RegularExpressions;

namespace AspireElection.Jobs;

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
        var match = Version().Match(name);
        var prefix = match.Groups["prefix"].Value;
        if (!match.Success || prefix.Contains("__", StringComparison.Ordinal))
            return null;

        var numbers = match.Groups["numbers"].Value.Split('.', '_').Select(KeyOf);
        return new(prefix, string.Join(Separator, numbers), name[match.Length..]);
    }

    /// <summary>Returns a key that begins with a digit, and orders numbers of any size by value.</summary>
    public static string KeyOf(string number)
    {
        var digits = number.TrimStart('0');
        return $"0{(char)digits.Length}{digits}";
    }

    private static string WithoutTrailingZeros(ReadOnlySpan<char> numbers)
    {
        while (numbers.EndsWith(ZeroPart))
            numbers = numbers[..^ZeroPart.Length];
        return numbers.ToString();
    }

    /// <summary>An underscore separates numbers only in Flyway's names. Elsewhere, it begins the description.</summary>
    [GeneratedRegex(
        """
        \A(?<prefix>(.*?[./\\])?[Vv](?=[0-9][0-9._]*__) | [^0-9]*)
        (?<numbers>
            [0-9]+([._][0-9]+)*(?=__)
            | (?<=(\A|[./\\])[Vv])[0-9]+(\.[0-9]+|_[0-9]+(?![0-9A-Za-z]))*
            | [0-9]+(\.[0-9]+)*)
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Version();

    [GeneratedRegex(@"\A([._-](?<number>[0-9]+)(?![0-9]|[A-Za-z]{2}))*(?<letter>[a-z](?![A-Za-z]))?")]
    private static partial Regex FurtherParts();
}
