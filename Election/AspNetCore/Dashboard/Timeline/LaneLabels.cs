using System.ComponentModel;

namespace AspireElection.Dashboard.Timeline;

/// <summary>The screen sizes on which a timeline label fits.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum LabelFit
{
    /// <summary>The timeline label fits on no screen. The list next to the timeline has the same information.</summary>
    None,

    /// <summary>The timeline label fits only on a wide screen.</summary>
    Wide,

    /// <summary>The timeline label fits on a wide screen and on a phone.</summary>
    Always,
}

/// <summary>
/// Decides which timeline labels are shown. The server does not know the timeline's width, so it tests two widths in
/// pixels: that of a phone, and that at the style sheet's breakpoint for wide screens.
/// </summary>
internal static class LaneLabels
{
    private const double NarrowWidth = 270;
    private const double WideWidth = 760;
    private const double CharacterWidth = 7.3;
    private const double Padding = 12;
    private const int MaxLabels = 60;

    /// <summary>Returns the screen sizes on which a label fits inside its rectangle on the timeline.</summary>
    public static LabelFit Inside(LaneBox box, string label)
    {
        var needed = label.Length * CharacterWidth + Padding;
        var share = box.Width / 100;
        return FitOf(fitsNarrow: share * NarrowWidth >= needed, fitsWide: share * WideWidth >= needed);
    }

    /// <summary>
    /// Lays out the labels of leaderless periods in a row below the timeline, without overlap. Longer periods take
    /// precedence.
    /// </summary>
    public static IReadOnlyList<(LaneBox Box, string Label, LabelFit Fit)> LayOutRow(
        IReadOnlyList<LaneBox> boxes, Func<LaneBox, string> label)
    {
        var row =
            boxes.OrderByDescending(b => b.Length).Take(MaxLabels).Select(b => (Box: b, Label: label(b))).ToList();
        var narrow = Fitting(row, NarrowWidth, []);
        // Every label that is shown on a phone is also shown on a wide screen.
        var wide = Fitting(row, WideWidth, narrow);
        return [.. row.Select((r, i) => (r.Box, r.Label, FitOf(narrow.Contains(i), wide.Contains(i))))];
    }

    /// <summary>Returns the SVG text anchor that keeps a label at the given position inside the timeline.</summary>
    public static string Anchor(double position) => position switch
    {
        < 8 => "start",
        > 92 => "end",
        _ => "middle",
    };

    private static LabelFit FitOf(bool fitsNarrow, bool fitsWide)
    {
        if (fitsNarrow)
            return LabelFit.Always;
        return fitsWide ? LabelFit.Wide : LabelFit.None;
    }

    private static List<int> Fitting(List<(LaneBox Box, string Label)> row, double width, List<int> first)
    {
        var occupied = new List<(double Left, double Right)>();
        var fitting = new List<int>();
        foreach (var i in first.Concat(Enumerable.Range(0, row.Count)))
        {
            var center = row[i].Box.Left + row[i].Box.Width / 2;
            var (at, length) = (center / 100 * width, row[i].Label.Length * CharacterWidth + Padding);
            var left = Anchor(center) switch { "start" => at, "end" => at - length, _ => at - length / 2 };
            if (occupied.Exists(t => left < t.Right && t.Left < left + length))
                continue;
            occupied.Add((left, left + length));
            fitting.Add(i);
        }

        return fitting;
    }
}
