using System.Text.Encodings.Web;
using System.Text.Json;

namespace AspireElection.Dashboard.Live;

/// <summary>
/// What has changed from one rendering to the next: parts that were replaced, as JSON for the page's script. At rest that is a few numbers, where
/// a rendering has thousands of parts.
/// </summary>
internal static class Patch
{
    /// <summary>It is read by a script as JSON, and never as part of a page.</summary>
    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>So many parts are looked through for one that goes on as before.</summary>
    private const int Reach = 400;

    /// <summary>A rendering cut before each tag; the script cuts it likewise.</summary>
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
    /// Each change is <c>[part, [new parts], how many old ones]</c>, or <c>[part, "new text", kept at the beginning, kept at the end]</c> within one;
    /// by the numbers of the old parts, rising.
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

    /// <summary>The nearest parts from which on both go on alike: two in a row, because single ones are alike by chance.</summary>
    private static (int Old, int Next) NextCommon(string[] old, int i, string[] next, int j)
    {
        for (var sum = 1; sum <= 2 * Reach; sum++)
        {
            // Parts that changed in place first: most do.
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
        // Half a character is no text.
        if (start > 0 && char.IsHighSurrogate(next[start - 1]))
            start--;
        if (end > 0 && char.IsLowSurrogate(next[^end]))
            end--;
        return [part, next[start..^end], start, end];
    }
}
