using System.Text;
using System.Text.RegularExpressions;

namespace AspireElection.Tests.Mutants;

/// <summary>
/// A deliberate defect, expressed as edits to the library's source. The edits are applied only in memory, so the
/// shipped library contains no trace of them.
/// </summary>
/// <param name="Name">A short description of the defect.</param>
/// <param name="Reason">The rule that the defect violates, its effect, or a real system that has this defect.</param>
/// <param name="Edits">The source changes, which must all be in one project.</param>
internal sealed record Mutant(string Name, string Reason, params Edit[] Edits)
{
    /// <summary>
    /// The control: the unchanged library, compiled and loaded like a mutant. Every test must pass with it.
    /// </summary>
    public static Mutant None { get; } = new("none", "control");
}

/// <summary>Replaces one snippet in a source file of the library.</summary>
/// <param name="File">The path of the file, relative to the <c>Election</c> folder.</param>
/// <param name="Original">
/// The code to replace, which must occur exactly once in the file. Its formatting is ignored.
/// </param>
/// <param name="Replacement">The defective code.</param>
internal sealed record Edit(string File, string Original, string Replacement)
{
    public string ApplyTo(string text, string mutantName)
    {
        var pattern = new Regex(ToPattern(Original.Trim()));
        var match = pattern.Match(text);
        if (!match.Success || pattern.IsMatch(text, match.Index + 1))
            throw new InvalidOperationException(
                $"The mutant '{mutantName}' is stale: Election/{File} has " +
                $"{(match.Success ? "more than one match" : "no match")} for this snippet: {Original}");
        return text.Remove(match.Index, match.Length).Insert(match.Index, Replacement);
    }

    /// <summary>
    /// Creates a regular expression that matches the code snippet regardless of its formatting. Whitespace is optional
    /// after an opening bracket and before a member access, where a formatter may insert or remove a line break.
    /// </summary>
    private static string ToPattern(string snippet)
    {
        var pattern = new StringBuilder();
        var previous = -1;
        for (var i = 0; i < snippet.Length; i++)
        {
            if (char.IsWhiteSpace(snippet[i]))
                continue;
            if (previous >= 0)
            {
                if (snippet[previous] is '(' or '[' or '{' || snippet.AsSpan(i) is ['.', ..] or ['?', '.', ..])
                    pattern.Append(@"\s*");
                else if (previous < i - 1)
                    pattern.Append(@"\s+");
            }

            pattern.Append(Regex.Escape(snippet[i].ToString()));
            previous = i;
        }

        return pattern.ToString();
    }
}
