using System.Globalization;
using System.Text.RegularExpressions;

namespace AspireElection.AspNetCore;

/// <summary>Parses durations such as <c>500ms</c>, <c>15s</c>, <c>1m</c> and <c>hh:mm:ss</c>.</summary>
internal static partial class DurationText
{
    /// <summary>Describes the accepted duration formats, for error messages.</summary>
    public const string Allowed = "a duration up to 24 hours such as 500ms, 15s, 1m or 00:01:30";

    /// <summary>
    /// The longest duration that is accepted. It must equal the maximum in the Core project, which the Aspire package
    /// does not reference when it compiles this file.
    /// </summary>
    private static readonly TimeSpan MaxDuration = TimeSpan.FromHours(24);

    public static TimeSpan? Parse(string text)
    {
        // The hh:mm:ss format of .NET ends at 23:59:59.
        if (text == "24:00:00")
            return MaxDuration;
        if (TimeSpan.TryParseExact(text, @"hh\:mm\:ss", CultureInfo.InvariantCulture, out var parsed))
            return parsed;
        if (Pattern().Match(text) is not { Success: true } match ||
            !double.TryParse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture, out var number))
        {
            return null;
        }

        var unit = match.Groups[2].Value switch { "ms" => 1, "s" => 1_000, _ => 60_000 };
        return number * unit <= MaxDuration.TotalMilliseconds ? TimeSpan.FromMilliseconds(number * unit) : null;
    }

    [GeneratedRegex(@"\A([0-9]{1,9}(?:\.[0-9]{1,6})?)(ms|s|m)\z")]
    private static partial Regex Pattern();
}
