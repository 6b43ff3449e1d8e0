using System.Text.RegularExpressions;
using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations;

/// <summary>Compares the versions of random names with their grammar, which decides the order of files.</summary>
public sealed partial class FileVersionTests
{
    private static readonly string[] s_fragments = ["V", "v", "1", "02", ".", "_", "__", "/", "\\", "a", "-", "V3"];

    [Fact]
    public void The_version_of_any_name_is_what_the_grammar_finds()
    {
        for (var seed = 0; seed < 20_000; seed++)
        {
            var random = new Random(seed);
            var name = string.Concat(random.GetItems(s_fragments, random.Next(12)));

            Assert.Equal((name, Expected(name)), (name, FileVersion.Of(name)));
        }
    }

    private static FileVersion? Expected(string name)
    {
        var match = Grammar().Match(name);
        var prefix = match.Groups["prefix"].Value;
        if (!match.Success || prefix.Contains("__", StringComparison.Ordinal))
            return null;

        var numbers = match.Groups["numbers"].Value.Split('.', '_').Select(FileVersion.KeyOf);
        return new(prefix, string.Join('\uFFFF', numbers), name[match.Length..]);
    }

    [GeneratedRegex(
        """
        \A(?<prefix>(.*?[./\\])?[Vv](?=[0-9][0-9._]*__) | [^0-9]*)
        (?<numbers>
            [0-9]+([._][0-9]+)*(?=__)
            | (?<=(\A|[./\\])[Vv])[0-9]+(\.[0-9]+|_[0-9]+(?![0-9A-Za-z]))*
            | [0-9]+(\.[0-9]+)*)
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Grammar();
}
