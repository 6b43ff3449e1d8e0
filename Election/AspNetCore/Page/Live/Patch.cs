using System.Text.Encodings.Web;
using System.Text.Json;

namespace AspireElection.Dashboard.Live;

/// <summary>
/// Computes the difference between two renderings as JSON for the page's script. A rendering has thousands of parts,
/// but the patch of an idle election contains only a few numbers.
/// </summary>
internal static class Patch
{
    /// <summary>Relaxed escaping is safe because the output is parsed as JSON and never embedded in HTML.</summary>
    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>How many parts ahead to search for the next match.</summary>
    private const int Reach = 400;

    /// <summary>Splits a rendering before each tag. page.js must split it the same way.</summary>
    public static string[] PartsOf(string html)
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
    /// Returns the changes in ascending order of their index in <paramref name="old"/>. A change is either <c>[index,
    /// [new parts], removed count]</c> or, within one part, <c>[index, "new text", kept prefix length, kept suffix
    /// length]</c>.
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

            var (goneTo, newTo) = NextCommon(old, i, next, j);
            if (goneTo - i == newTo - j)
            {
                for (; i < goneTo; i++, j++)
                {
                    if (old[i] != next[j])
                        changes.Add(Within(i, old[i], next[j]));
                }
            }
            else
            {
                changes.Add([i, next[j..newTo], goneTo - i]);
                (i, j) = (goneTo, newTo);
            }
        }

        return JsonSerializer.Serialize(changes, Plain);
    }

    /// <summary>
    /// Finds the nearest indices at which both sequences match again. Two consecutive parts must match, because single
    /// parts often match by chance.
    /// </summary>
    private static (int Old, int Next) NextCommon(string[] old, int i, string[] next, int j)
    {
        for (var sum = 1; sum <= 2 * Reach; sum++)
        {
            // Equal offsets are tried first, because most parts change in place.
            for (var apart = sum % 2; apart <= sum; apart += 2)
            {
                foreach (var gone in (int[])[(sum + apart) / 2, (sum - apart) / 2])
                {
                    var (a, b) = (i + gone, j + sum - gone);
                    if (a <= old.Length && b <= next.Length && Alike(a, b) && Alike(a + 1, b + 1))
                        return (a, b);
                }
            }
        }

        return (old.Length, next.Length);

        bool Alike(int a, int b) => a >= old.Length || b >= next.Length ? old.Length - a == next.Length - b : old[a] == next[b];
    }

    private static object[] Within(int part, string old, string next)
    {
        var most = Math.Min(old.Length, next.Length);
        var (start, end) = (0, 0);
        while (start < most && old[start] == next[start])
            start++;
        while (end < most - start && old[^(end + 1)] == next[^(end + 1)])
            end++;
        // Do not split a surrogate pair.
        if (start > 0 && char.IsHighSurrogate(next[start - 1]))
            start--;
        if (end > 0 && char.IsLowSurrogate(next[^end]))
            end--;
        return [part, next[start..^end], start, end];
    }
}
