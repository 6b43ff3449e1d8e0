using System.ComponentModel;
using System.Globalization;

namespace AspireElection.Dashboard.Timeline;

/// <summary>The time span that a timeline shows.</summary>
/// <param name="Name">The value of the <c>range</c> query parameter.</param>
/// <param name="Label">The name of the timeline range, for display.</param>
/// <param name="Length">The duration from the timeline's left edge to its right edge.</param>
/// <param name="Tick">The interval between the timeline's axis ticks.</param>
/// <param name="Format">The time format of the timeline's axis labels.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TimelineRange(string Name, string Label, TimeSpan Length, TimeSpan Tick, string Format)
{
    public static readonly TimelineRange Minute =
        new("1m", "1 min", TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(15), "HH:mm:ss");

    public static readonly TimelineRange QuarterHour =
        new("15m", "15 min", TimeSpan.FromMinutes(15), TimeSpan.FromMinutes(5), "HH:mm");

    public static readonly TimelineRange Day =
        new("24h", "24 h", TimeSpan.FromHours(24), TimeSpan.FromHours(6), "HH:mm");

    /// <summary>
    /// The timeline range that adapts to the recorded history of the last 15 minutes; see <see cref="TimelineWindow"/>.
    /// </summary>
    public static readonly TimelineRange Auto = QuarterHour with { Name = "auto", Label = "Auto" };

    public static IReadOnlyList<TimelineRange> All { get; } = [Auto, Minute, QuarterHour, Day];

    /// <summary>The timeline range that is used if the URL does not specify one.</summary>
    public static TimelineRange Default => Auto;

    /// <summary>
    /// Returns the timeline range with the given name, the default for an empty name, or null for an unknown name.
    /// </summary>
    public static TimelineRange? Find(string? name) =>
        string.IsNullOrEmpty(name) ? Default : All.FirstOrDefault(r => r.Name == name);

    /// <summary>The interval at which a live timeline advances.</summary>
    internal TimeSpan Step => TimeSpan.FromSeconds(Math.Clamp(Length.TotalSeconds / 90, 2, 300));

    public string FormatTime(DateTimeOffset when) => when.UtcDateTime.ToString(Format, CultureInfo.InvariantCulture);
}
