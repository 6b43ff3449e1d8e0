using System.Text;
using System.Text.RegularExpressions;

namespace AspireElection.Migrations;

/// <summary>
/// Finds and removes this library's markers in a text that arrives in chunks, and whose lines end with a line feed.
/// Databases have stored the checksums of the results, so no detail of the removal may change.
/// </summary>
internal sealed partial class MarkerLines
{
    /// <summary>Every marker includes this text.</summary>
    public const string Word = "aspire-election:";

    public MarkerLines(IEnumerable<string> chunks)
    {
        var linesBefore = 0;
        foreach (var part in CutAtLines(chunks))
        {
            if (part.MayHaveMarker)
            {
                HasNotRenamed |= NotRenamedLine().IsMatch(part.Text);
                foreach (var check in AllowMarker.Read(part.Text))
                    Allowed.Add(check with { Line = linesBefore + check.Line });
            }

            linesBefore += part.Text.AsSpan().Count('\n');
        }
    }

    public List<AllowedCheck> Allowed { get; } = [];

    public bool HasNotRenamed { get; }

    /// <summary>Each kind of marker is removed from what the previous removal has left.</summary>
    public IEnumerable<string> RemoveFrom(IEnumerable<string> chunks)
    {
        chunks = RemoveNoTransaction(chunks);
        if (HasNotRenamed)
            chunks = EditLines(chunks, lines => NotRenamedLine().Replace(lines, ""));
        return EditLines(chunks, AllowMarker.Remove);
    }

    /// <summary>Unlike the other markers, this one is also removed from the end of a longer line.</summary>
    private static IEnumerable<string> RemoveNoTransaction(IEnumerable<string> chunks)
    {
        var undecided = "";
        foreach (var chunk in chunks)
        {
            var text = undecided + chunk;
            var end = Math.Max(text.LastIndexOf('\n') + 1, text.Length - SqlScript.Marker.Length);
            yield return text[..end].Replace(SqlScript.Marker + "\n", "", StringComparison.Ordinal);
            undecided = text[end..];
        }

        yield return undecided;
    }

    private static IEnumerable<string> EditLines(IEnumerable<string> chunks, Func<string, string> edit) =>
        CutAtLines(chunks).Select(part => part.MayHaveMarker ? edit(part.Text) : part.Text);

    /// <summary>Returns whole lines, except that a line which cannot be a marker is not collected.</summary>
    private static IEnumerable<Part> CutAtLines(IEnumerable<string> chunks)
    {
        var line = new StringBuilder();
        var checkedLength = 0;
        var isInOrdinaryLine = false;
        foreach (var chunk in chunks)
        {
            var start = 0;
            if (isInOrdinaryLine)
            {
                var lineFeed = chunk.IndexOf('\n', StringComparison.Ordinal);
                isInOrdinaryLine = lineFeed < 0;
                start = isInOrdinaryLine ? chunk.Length : lineFeed + 1;
                yield return new(chunk[..start], MayHaveMarker: false);
            }

            var end = Math.Max(start, chunk.LastIndexOf('\n') + 1);
            if (end > start)
            {
                line.Append(chunk, start, end - start);
                yield return Take(mayHaveMarker: true);
            }

            line.Append(chunk, end, chunk.Length - end);
            // A line that stays doubtful is checked again when it has doubled, which keeps the time linear.
            if (line.Length <= 2 * checkedLength)
                continue;

            checkedLength = line.Length;
            isInOrdinaryLine = !MayBeginMarker(line.ToString());
            if (isInOrdinaryLine)
                yield return Take(mayHaveMarker: false);
        }

        yield return Take(mayHaveMarker: true);

        Part Take(bool mayHaveMarker)
        {
            var part = new Part(line.ToString(), mayHaveMarker);
            line.Clear();
            checkedLength = 0;
            return part;
        }
    }

    private static bool MayBeginMarker(string line)
    {
        var rest = line.AsSpan().TrimStart("\uFEFF \t-");
        return rest.Length < Word.Length || rest.StartsWith(Word, StringComparison.OrdinalIgnoreCase);
    }

    [GeneratedRegex(
        @"(?<=^\uFEFF?)[ \t]*--[ \t]*aspire-election:[ \t]*not-renamed[ \t]*\n",
        RegexOptions.Multiline | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex NotRenamedLine();

    private sealed record Part(string Text, bool MayHaveMarker);
}
