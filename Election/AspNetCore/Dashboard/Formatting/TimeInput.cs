using System.Globalization;
using System.Text.RegularExpressions;

namespace AspireElection.Dashboard.Formatting;

/// <summary>Parses a time in ISO 8601 or in any format that the pages print, which is UTC by default.</summary>
internal static partial class TimeInput
{
    private const int MaxLength = 100;

    private static readonly string[] IsoFormats =
    [
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK", "yyyy-MM-dd HH:mmK",
    ];

    private static readonly string[] DateFormats = ["d MMM yyyy", "yyyy-MM-dd"];

    /// <summary>Returns null if the text is not a time.</summary>
    public static DateTimeOffset? Parse(string text, DateTimeOffset now)
    {
        text = text.Trim();
        return text.Length > MaxLength ? null : ParseIso(text) ?? ParsePrinted(text, now);
    }

    private static DateTimeOffset? ParseIso(string text)
    {
        // Query string decoding turns the plus sign of a UTC offset into a space.
        var hasLostPlusSign = text.Length > 16 && text[^6] == ' ';
        if (hasLostPlusSign)
            text = $"{text[..^6]}+{text[^5..]}";

        var styles = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        var isValid = DateTimeOffset.TryParseExact(text, IsoFormats, CultureInfo.InvariantCulture, styles, out var at);
        return isValid ? at : null;
    }

    private static DateTimeOffset? ParsePrinted(string text, DateTimeOffset now)
    {
        var parts = Printed().Match(text).Groups;
        if (!TimeOnly.TryParse(parts["time"].Value, CultureInfo.InvariantCulture, out var time))
            return null;

        var zone = TimeZoneInfo.Utc;
        if (parts["zone"].Success && !TimeZoneInfo.TryFindSystemTimeZoneById(parts["zone"].Value, out zone))
            return null;

        var today = DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(now, zone).DateTime);
        if (parts["date"].Success)
            return ParseDate(parts["date"].Value, today) is { } date ? Combine(date, time, zone) : null;

        // The timeline labels the last 24 hours without a date.
        var at = Combine(today, time, zone);
        return at <= now ? at : Combine(today.AddDays(-1), time, zone);
    }

    /// <summary>A date without a year is the one that is nearest to today.</summary>
    private static DateOnly? ParseDate(string text, DateOnly today)
    {
        string[] candidates = [text, .. Enumerable.Range(today.Year - 1, 3).Select(year => $"{text} {year}")];
        return candidates.Select(ParseFullDate).OfType<DateOnly>()
            .OrderBy(date => Math.Abs(date.DayNumber - today.DayNumber))
            .Cast<DateOnly?>()
            .FirstOrDefault();
    }

    /// <summary>The limits on the year keep a zone's offset from overflowing.</summary>
    private static DateOnly? ParseFullDate(string text)
    {
        var isValid =
            DateOnly.TryParseExact(text, DateFormats, CultureInfo.InvariantCulture, DateTimeStyles.None, out var date);
        return isValid && date.Year is > 1 and < 9999 ? date : null;
    }

    private static DateTimeOffset Combine(DateOnly date, TimeOnly time, TimeZoneInfo zone) =>
        new DateTimeOffset(date, time, zone.GetUtcOffset(date.ToDateTime(time))).ToUniversalTime();

    /// <summary>A zone's ID is looked up as a file, so the pattern allows no path outside the zones' folder.</summary>
    [GeneratedRegex(
        @"^((?<date>[-0-9A-Za-z ]+) )?(?<time>[0-9]{1,2}(:[0-9]{2}){1,2})( (?<zone>[A-Za-z]([-+/()\w ]|\. )*))?$")]
    private static partial Regex Printed();
}
