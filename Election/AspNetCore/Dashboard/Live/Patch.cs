using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Dashboard.Live;

/// <summary>
/// Computes the difference between two HTML renderings of the election page as JSON for the page's script. A rendering
/// has thousands of HTML fragments, but the patch of an idle election contains only a few numbers.
/// </summary>
internal static class Patch
{
    /// <summary>Relaxed JSON escaping is safe because a patch is parsed as JSON and never embedded in HTML.</summary>
    private static readonly JsonSerializerOptions JsonOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        // A file-based application has no default resolver.
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    /// <summary>How many HTML fragments ahead the diff searches for the next unchanged fragment.</summary>
    private const int SearchDistance = 400;

    /// <summary>Splits HTML into fragments, before each tag. page.js must split it the same way.</summary>
    public static string[] Split(string html)
    {
        var parts = new List<string>();
        for (var at = 0; at < html.Length;)
        {
            var next = html.IndexOf('<', at + 1) is > 0 and var tag ? tag : html.Length;
            parts.Add(html[at..next]);
            at = next;
        }

        return [.. parts];
    }

    /// <summary>
    /// Returns the changes between two lists of HTML fragments, in ascending order of their index in
    /// <paramref name="old"/>. A change is either <c>[index, [new fragments], removed count]</c> or, within one
    /// fragment, <c>[index, "new text", kept prefix length, kept suffix length]</c>.
    /// </summary>
    public static string Between(string[] old, string[] next)
    {
        var changes = new List<object[]>();
        var (i, j) = (0, 0);
        while (i < old.Length || j < next.Length)
        {
            if (i < old.Length && j < next.Length && old[i] == next[j])
            {
                i++;
                j++;
                continue;
            }

            var (oldEnd, newEnd) = NextCommon(old, i, next, j);
            if (oldEnd - i == newEnd - j)
            {
                for (; i < oldEnd; i++, j++)
                {
                    if (old[i] != next[j])
                        changes.Add(DiffPart(i, old[i], next[j]));
                }
            }
            else
            {
                changes.Add([i, next[j..newEnd], oldEnd - i]);
                (i, j) = (oldEnd, newEnd);
            }
        }

        return JsonSerializer.Serialize(changes, JsonOptions);
    }

    /// <summary>
    /// Finds the nearest indices at which the old and the new HTML fragments match again. Two consecutive fragments
    /// must match, because single fragments often match by chance.
    /// </summary>
    private static (int Old, int Next) NextCommon(string[] old, int i, string[] next, int j)
    {
        for (var sum = 1; sum <= 2 * SearchDistance; sum++)
        {
            // Equal offsets into the old and the new HTML are tried first, because most fragments change in place.
            for (var difference = sum % 2; difference <= sum; difference += 2)
            {
                foreach (var removed in (int[])[(sum + difference) / 2, (sum - difference) / 2])
                {
                    var (a, b) = (i + removed, j + sum - removed);
                    if (a <= old.Length && b <= next.Length && Matches(a, b) && Matches(a + 1, b + 1))
                        return (a, b);
                }
            }
        }

        return (old.Length, next.Length);

        bool Matches(int a, int b) =>
            a >= old.Length || b >= next.Length ? old.Length - a == next.Length - b : old[a] == next[b];
    }

    private static object[] DiffPart(int part, string old, string next)
    {
        var maxLength = Math.Min(old.Length, next.Length);
        var (start, end) = (0, 0);
        while (start < maxLength && old[start] == next[start])
            start++;
        while (end < maxLength - start && old[^(end + 1)] == next[^(end + 1)])
            end++;
        // Do not split a surrogate pair.
        if (start > 0 && char.IsHighSurrogate(next[start - 1]))
            start--;
        if (end > 0 && char.IsLowSurrogate(next[^end]))
            end--;
        return [part, next[start..^end], start, end];
    }
}
