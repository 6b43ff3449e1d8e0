using System.Globalization;
using System.Text.RegularExpressions;

namespace AspireElection.Timing;

/// <summary>Parses durations such as <c>500ms</c>, <c>15s</c>, <c>1m</c>, <c>2h</c> and <c>hh:mm:ss</c>.</summary>
internal static partial class DurationText
{
    /// <summary>Describes the formats that <see cref="Parse"/> accepts, for error messages.</summary>
    public const string Allowed = "a duration up to 24 hours such as 500ms, 15s, 1m or 00:01:30";

    /// <summary>
    /// Must equal the maximum of the options validator, which the Aspire package does not reference when it compiles
    /// this file.
    /// </summary>
    private static readonly TimeSpan MaxDuration = TimeSpan.FromHours(24);

    private static readonly string[] ClockFormats = [@"h\:m\:s", @"h\:m\:s\.FFFFFFF", @"d\.h\:m\:s"];

    /// <summary>Returns null if the text is not a duration of up to 24 hours.</summary>
    public static TimeSpan? Parse(string text) => ParseUpTo(text, MaxDuration);

    /// <summary>
    /// Returns null if the text is not a duration of up to <paramref name="max"/>. A bare number is rejected, because
    /// .NET would read it as days.
    /// </summary>
    public static TimeSpan? ParseUpTo(string text, TimeSpan max)
    {
        // The hh:mm:ss format of .NET ends at 23:59:59.
        if (TimeSpan.TryParseExact(
            text == "24:00:00" ? "1.00:00:00" : text, ClockFormats, CultureInfo.InvariantCulture, out var parsed))
            return parsed <= max ? parsed : null;
        if (Pattern().Match(text) is not { Success: true } match ||
            !double.TryParse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture, out var number))
        {
            return null;
        }

        var unit = match.Groups[2].Value switch
        {
            "ms" => 1,
            "s" => 1_000,
            "m" => 60_000,
            "h" => 3_600_000,
            _ => 86_400_000,
        };
        return number * unit <= max.TotalMilliseconds ? TimeSpan.FromMilliseconds(number * unit) : null;
    }

    [GeneratedRegex(@"\A([0-9]{1,9}(?:\.[0-9]{1,6})?)(ms|s|m|h|d)\z")]
    private static partial Regex Pattern();
}
