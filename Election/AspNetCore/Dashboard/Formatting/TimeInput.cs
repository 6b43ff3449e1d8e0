using System.Globalization;
using System.Text.RegularExpressions;

namespace AspireElection.Dashboard.Formatting;

/// <summary>Parses a time or a date in ISO 8601 or in any format that the pages print.</summary>
internal static partial class TimeInput
{
    public const int MaxLength = 100;

    private const int IsoDateLength = 10;

    private static readonly TimeSpan MaxOffset = TimeSpan.FromHours(14);

    private static readonly string[] IsoFormats =
    [
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK", "yyyy-MM-dd HH:mmK",
    ];

    private static readonly string[] DateFormats = ["d MMM yyyy", "d MMMM yyyy", "yyyy-MM-dd"];

    /// <summary>Returns null if the text is not a time. Without a zone or an offset, it is UTC.</summary>
    public static DateTimeOffset? Parse(string text, DateTimeOffset now) => Read(text, now)?.Time;

    /// <summary>Returns null unless the text can mean only one time, because a command acts on it.</summary>
    /// <param name="text">The text.</param>
    /// <param name="now">The current time.</param>
    /// <param name="isUtcImplied">Whether a time without a zone is UTC, rather than possibly a local time.</param>
    public static DateTimeOffset? ParseUnambiguous(string text, DateTimeOffset now, bool isUtcImplied) =>
        Read(text, now) is { IsRepeated: false, MayMeanLastYear: false, IsLaterToday: false } input &&
        (input.HasZone || isUtcImplied)
            ? input.Time
            : null;

    /// <inheritdoc cref="Input.IsLaterToday"/>
    public static bool IsLaterToday(string text, DateTimeOffset now) => Read(text, now) is { IsLaterToday: true };

    /// <summary>Returns null unless the text is a date without a time, and can mean only one date.</summary>
    public static DateOnly? ParseUnambiguousDate(string text, DateTimeOffset now)
    {
        var today = DateOnly.FromDateTime(now.UtcDateTime);
        return ParseDate(text, today) is { } date && !MayMeanLastYear(text, date, today) ? date : null;
    }

    public static bool IsDate(string text, DateTimeOffset now) =>
        ParseDate(text, DateOnly.FromDateTime(now.UtcDateTime)) is not null;

    private static bool MayMeanLastYear(string text, DateOnly date, DateOnly today) =>
        ParseFullDate(text) is null && date > today.AddDays(1);

    private static Input? Read(string text, DateTimeOffset now)
    {
        text = text.Trim();
        return text.Length > MaxLength ? null : ReadIso(text) ?? ReadPrinted(text, now);
    }

    private static Input? ReadIso(string text)
    {
        // Query string decoding turns the plus sign of a UTC offset into a space.
        var hasLostPlusSign = text.Length > 16 && text[^6] == ' ';
        if (hasLostPlusSign)
            text = $"{text[..^6]}+{text[^5..]}";

        var styles = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        if (!DateTimeOffset.TryParseExact(text, IsoFormats, CultureInfo.InvariantCulture, styles, out var at))
            return null;

        return new(at, HasZone: text.AsSpan(IsoDateLength).ContainsAny('Z', '+', '-'));
    }

    private static Input? ReadPrinted(string text, DateTimeOffset now)
    {
        var parts = Printed().Match(text).Groups;
        if (!TimeOnly.TryParse(parts["time"].Value, CultureInfo.InvariantCulture, out var time))
            return null;

        if (FindZone(parts) is not { } zone)
            return null;

        var today = DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(now, zone).DateTime);
        // The timeline labels the last 24 hours without a date.
        var lastDate = Combine(today, time, zone) <= now ? today : today.AddDays(-1);
        if ((parts["date"].Success ? ParseDate(parts["date"].Value, today) : lastDate) is not { } date)
            return null;

        var hasZone = parts["zone"].Success || parts["offset"].Success;
        return new(Combine(date, time, zone), hasZone, zone.IsAmbiguousTime(date.ToDateTime(time)))
        {
            MayMeanLastYear = MayMeanLastYear(parts["date"].Value, date, today),
            IsLaterToday = !parts["date"].Success && date < today,
        };
    }

    private static TimeZoneInfo? FindZone(GroupCollection parts)
    {
        if (parts["offset"] is { Success: true, Value: var offset })
        {
            var value = TimeSpan.Parse(offset.TrimStart('+'), CultureInfo.InvariantCulture);
            return value.Duration() <= MaxOffset ? TimeZoneInfo.CreateCustomTimeZone(offset, value, null, null) : null;
        }

        if (!parts["zone"].Success)
            return TimeZoneInfo.Utc;

        return TimeZoneInfo.TryFindSystemTimeZoneById(parts["zone"].Value, out var zone) ? zone : null;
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
        @"^((?<date>[-0-9A-Za-z ]+) )?(?<time>[0-9]{1,2}(:[0-9]{2}){1,2})" +
        @"( UTC(?<offset>[-+][01][0-9]:[0-5][0-9])| (?<zone>[A-Za-z]([-+/()\w ]|\. )*))?$")]
    private static partial Regex Printed();

    /// <param name="Time">The time.</param>
    /// <param name="HasZone">Whether the text has a zone or an offset.</param>
    /// <param name="IsRepeated">Whether its zone has that local time twice, because daylight saving ends.</param>
    private sealed record Input(DateTimeOffset Time, bool HasZone, bool IsRepeated = false)
    {
        /// <summary>Whether a date without a year lies ahead, although commands act on the past.</summary>
        public bool MayMeanLastYear { get; init; }

        /// <summary>Whether a time without a date lies ahead, so that it can mean today or yesterday.</summary>
        public bool IsLaterToday { get; init; }
    }
}
