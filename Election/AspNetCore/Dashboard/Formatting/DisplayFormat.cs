using System.Globalization;

namespace AspireElection.Dashboard.Formatting;

/// <summary>
/// Formats times, durations and counts for display. All times are UTC, like those in the events that the workers print.
/// </summary>
internal static class DisplayFormat
{
    private const double MaxMilliseconds = 1e14;

    /// <summary>Formats the time of day, with the date if it is not today.</summary>
    public static string Time(DateTimeOffset when, DateTimeOffset now) =>
        when.UtcDateTime.ToString(
            when.UtcDateTime.Date == now.UtcDateTime.Date ? "HH:mm:ss" : "d MMM HH:mm:ss",
            CultureInfo.InvariantCulture);

    public static string Iso(DateTimeOffset when) =>
        when.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>Formats a duration with at most two units, and with one decimal below ten seconds.</summary>
    public static string Duration(TimeSpan duration) => duration switch
    {
        { Ticks: < 0 } => "0 s",
        { TotalSeconds: < 10 } => Invariant($"{duration.TotalSeconds:0.0} s"),
        { TotalSeconds: < 60 } => Invariant($"{Math.Floor(duration.TotalSeconds)} s"),
        { TotalMinutes: < 60 } => Invariant($"{duration.Minutes} min {duration.Seconds} s"),
        { TotalHours: < 24 } => Invariant($"{duration.Hours} h {duration.Minutes} min"),
        _ => Invariant($"{duration.Days} d {duration.Hours} h"),
    };

    /// <summary>Formats a remaining time in whole seconds, rounded up, for example <c>6 s</c>.</summary>
    public static string Seconds(TimeSpan left) => Invariant($"{Math.Max(0, Math.Ceiling(left.TotalSeconds))} s");

    /// <summary>
    /// Formats how long ago a time was. A future time indicates clock skew and is shown as <c>now</c>.
    /// </summary>
    public static string Ago(DateTimeOffset when, DateTimeOffset now) =>
        now - when is { TotalSeconds: >= 1 } age
            ? $"{Duration(TimeSpan.FromSeconds(Math.Floor(age.TotalSeconds)))} ago".Replace(".0 s", " s")
            : "now";

    /// <summary>
    /// Formats a duration given in milliseconds. The value may come from the store or a node, so it is clamped: an
    /// overflow of <see cref="TimeSpan"/> would break the page for every user.
    /// </summary>
    public static string Milliseconds(double milliseconds) => milliseconds switch
    {
        >= 1000 => Duration(TimeSpan.FromMilliseconds(Math.Min(milliseconds, MaxMilliseconds))),
        >= 0 => Invariant($"{milliseconds:0} ms"),
        _ => "0 ms",
    };

    public static string Count(long count, string one, string many) =>
        Invariant($"{count} {(count == 1 ? one : many)}");

    /// <summary>Formats a number for an HTML or SVG attribute.</summary>
    public static string Number(double value) => value.ToString("0.###", CultureInfo.InvariantCulture);

    private static string Invariant(FormattableString text) => FormattableString.Invariant(text);
}
