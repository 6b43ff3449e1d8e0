using System.Globalization;
using System.Text.RegularExpressions;
using AspireElection.Jobs;
using static System.FormattableString;

namespace AspireElection.Dashboard.Formatting;

/// <summary>Formats the stored schedules, times and errors of jobs for display.</summary>
internal static partial class JobText
{
    /// <summary>Returns the stored schedule, but an interval in its natural units: <c>every 1 h 30 min</c>.</summary>
    public static string Schedule(string stored)
    {
        if (Interval().Match(stored) is not { Success: true } match)
            return Message(stored);

        var seconds = decimal.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture);
        (decimal Count, string Unit)[] parts =
        [
            (Math.Floor(seconds / 86_400), "d"),
            (Math.Floor(seconds % 86_400 / 3600), "h"),
            (Math.Floor(seconds % 3600 / 60), "min"),
            (seconds % 60, "s"),
        ];
        var used = parts.Where(part => part.Count > 0).DefaultIfEmpty(parts[^1]);
        return JobSchedule.PeriodPrefix + string.Join(' ', used.Select(part => Invariant($"{part.Count} {part.Unit}")));
    }

    /// <summary>Formats a time with its date and zone, such as <c>14 Mar 23:55 Europe/Berlin</c>.</summary>
    /// <param name="when">The time.</param>
    /// <param name="zone">The zone in which to show it, or null for UTC.</param>
    /// <param name="now">The current time. The year is shown only for a distant time.</param>
    public static string Time(DateTimeOffset when, TimeZoneInfo? zone, DateTimeOffset now)
    {
        var local = TimeZoneInfo.ConvertTime(when, zone ?? TimeZoneInfo.Utc);
        // In the hour that repeats, the zone's name would be ambiguous.
        var place = zone?.IsAmbiguousTime(when) == true ? Invariant($"UTC{local:zzz}") : zone?.Id ?? "UTC";
        return $"{LocalTime(local.DateTime, now)} {place}";
    }

    /// <summary>Formats a time without its zone, such as <c>14 Mar 23:55</c>.</summary>
    public static string LocalTime(DateTime local, DateTimeOffset now)
    {
        var time = local.ToString(local.Second == 0 ? "HH:mm" : "HH:mm:ss", CultureInfo.InvariantCulture);
        return $"{Date(DateOnly.FromDateTime(local), now)} {time}";
    }

    /// <summary>Formats a date, such as <c>14 Mar</c>. The year is shown only for a distant one.</summary>
    public static string Date(DateOnly date, DateTimeOffset now)
    {
        var days = Math.Abs(date.DayNumber - DateOnly.FromDateTime(now.UtcDateTime).DayNumber);
        return date.ToString(days < 180 ? "d MMM" : "d MMM yyyy", CultureInfo.InvariantCulture);
    }

    /// <summary>Replaces the escaped line breaks and tabs in a stored message with spaces.</summary>
    public static string Message(string stored) => EscapedWhitespace().Replace(stored, " ");

    /// <summary>Returns the name of a type without its namespace and its type arguments.</summary>
    public static string TypeName(string fullName) => fullName.Split('`')[0].Split('.', '+')[^1];

    [GeneratedRegex(@"^every ([0-9]{1,15}(\.[0-9]{1,3})?)s$")]
    private static partial Regex Interval();

    [GeneratedRegex(@"(\\u000[9ad])+")]
    private static partial Regex EscapedWhitespace();
}
