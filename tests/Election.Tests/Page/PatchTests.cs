using AspireElection.Dashboard.Live;

namespace AspireElection.Tests.Page;

/// <summary>Verifies that a live update patch transforms one HTML rendering of the page into the next.</summary>
public sealed class PatchTests
{
    [Fact]
    public void Patch_transforms_any_HTML_rendering_into_any_other()
    {
        var random = new Random(11);
        string[] words = ["<td>", "</td>", "a", "b 🎉", "b 🎊", "", "c 12:00:01", "c 12:00:02", "🎉"];
        for (var round = 0; round < 400; round++)
        {
            var old = Lines(random.Next(60));
            // The next rendering is mostly the same as the previous one.
            var next = old.SelectMany(l =>
                random.Next(12) switch { 0 => [], 1 => [l, Line()], 2 => [Line()], _ => (string[])[l] })
                .ToArray();
            Assert.Equal(next, RoundTrip(old, next));
            Assert.Equal(old, RoundTrip(next, old));
        }

        string[] Lines(int count) => [.. Enumerable.Range(0, count).Select(_ => Line())];

        string Line() =>
            string.Concat(Enumerable.Range(0, random.Next(4)).Select(_ => words[random.Next(words.Length)]));
    }

    [Fact]
    public void Patch_omits_unchanged_HTML_fragments()
    {
        string[] old = [.. Enumerable.Range(0, 1000).Select(i => $"<td data-label=\"Row\">{i}</td>")];
        Assert.Equal("[]", Patch.Between(old, old));
        Assert.Equal(
            "[[500,\"x\",21,5]]", Patch.Between(old, [.. old[..500], "<td data-label=\"Row\">x</td>", .. old[501..]]));
        Assert.InRange(Patch.Between(old, [.. old[1..], "new"]).Length, 1, 60);
    }

    private static List<string> RoundTrip(string[] old, string[] next) =>
        LiveBoardReader.ApplyPatch([.. old], Patch.Between(old, next));
}
