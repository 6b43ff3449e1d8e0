using System.Text.RegularExpressions;

namespace AspireElection.Tests;

/// <summary>Extracts the code from a Markdown page of the repository.</summary>
internal static partial class CodeBlocks
{
    /// <summary>Returns the content of each fenced block in a language, also of one in a list.</summary>
    public static IEnumerable<string> Read(string page, string language) =>
        Block().Matches(File.ReadAllText(Path.Combine(SourceFolder.Root, page)))
            .Where(block => block.Groups[1].Value == language)
            .Select(block => block.Groups[2].Value);

    /// <summary>Returns the name from a first line such as <c>// Program.cs</c>, or null if there is none.</summary>
    public static string? FileName(string block) =>
        NameComment().Match(block) is { Success: true } comment ? comment.Groups[1].Value : null;

    [GeneratedRegex(@"^ *```(\w+)\n(.*?)^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"\A// (\w+\.cs)\n")]
    private static partial Regex NameComment();
}
