using System.Globalization;
using System.Text.RegularExpressions;
using AspireElection.Dashboard;
using AspireElection.Dashboard.Timeline;

namespace AspireElection.Tests.Page;

/// <summary>Checks the contrast ratios of the style sheet's colors in the light and dark schemes.</summary>
public sealed partial class ContrastTests
{
    private const double Text = 4.5;
    private const double Shape = 3;

    /// <summary>The foreground color, the background color and the minimum contrast ratio of each pair.</summary>
    public static TheoryData<string, string, double> Pairs()
    {
        var pairs = new TheoryData<string, string, double>
        {
            { "text", "page", Text },
            { "text", "card", Text },
            { "text", "raised", Text },
            { "muted", "page", Text },
            { "muted", "card", Text },
            { "muted", "raised", Text },
            { "link", "card", Text },
            { "link", "page", Text },
            { "leaderless", "card", Text },
            { "card", "text", Text },
            { "gap", "card", Shape },
            { "gap", "waiting-tint", Shape },
            { "bar", "waiting-tint", Shape },
        };
        foreach (var condition in (string[])["fine", "attention", "leaderless", "unreachable", "waiting"])
        {
            pairs.Add(condition, $"{condition}-tint", Text);
            pairs.Add("text", $"{condition}-tint", Text);
            pairs.Add("muted", $"{condition}-tint", Text);
            pairs.Add("link", $"{condition}-tint", Text);
            pairs.Add("card", condition, Text);
        }

        for (var node = 0; node < NodeColors.Count; node++)
        {
            pairs.Add("on-node", $"node-{node}", Text);
            pairs.Add($"node-{node}", "card", Shape);
            pairs.Add($"node-{node}", "waiting-tint", Shape);
        }

        return pairs;
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public void Color_pair_meets_the_minimum_contrast_ratio(string color, string background, double minRatio)
    {
        foreach (var (scheme, colors) in new[] { ("light", ReadColors(false)), ("dark", ReadColors(true)) })
        {
            var ratio = Contrast(colors[color], colors[background]);
            Assert.True(
                ratio >= minRatio,
                $"{color} on {background}, {scheme}: {ratio:0.00}, but at least {minRatio} is required");
        }
    }

    private static Dictionary<string, string> ReadColors(bool dark)
    {
        using var stream = typeof(PageView).Assembly.GetManifestResourceStream("page.css")!;
        using var reader = new StreamReader(stream);
        var css = reader.ReadToEnd();
        var blocks = DarkBlocks().Matches(css).Select(m => m.Value).ToList();
        var light = blocks.Aggregate(css, (rest, block) => rest.Replace(block, "", StringComparison.Ordinal));
        var colors = Read(light);
        if (dark)
        {
            foreach (var (name, value) in blocks.SelectMany(Read))
                colors[name] = value;
        }

        return colors;
    }

    private static Dictionary<string, string> Read(string css) =>
        Variable().Matches(css).GroupBy(m => m.Groups[1].Value).ToDictionary(g => g.Key, g => g.Last().Groups[2].Value);

    private static double Contrast(string one, string other)
    {
        var (a, b) = (Luminance(one), Luminance(other));
        return (Math.Max(a, b) + 0.05) / (Math.Min(a, b) + 0.05);
    }

    private static double Luminance(string hex)
    {
        var channels = Enumerable.Range(0, 3)
            .Select(i => int.Parse(hex.AsSpan(i * 2, 2), NumberStyles.HexNumber, CultureInfo.InvariantCulture) / 255.0)
            .Select(c => c <= 0.04045 ? c / 12.92 : Math.Pow((c + 0.055) / 1.055, 2.4)).ToList();
        return 0.2126 * channels[0] + 0.7152 * channels[1] + 0.0722 * channels[2];
    }

    [GeneratedRegex(@"@media \(prefers-color-scheme: dark\) \{\s*:root \{[^}]*\}\s*\}")]
    private static partial Regex DarkBlocks();

    [GeneratedRegex(@"--([a-z0-9-]+):\s*#([0-9a-f]{6});")]
    private static partial Regex Variable();
}
