using System.Text.RegularExpressions;
using Cronos;

namespace AspireElection.Jobs;

/// <summary>
/// Recognizes a normalized cron expression that means something else in the scheduler for which it was probably
/// written, and explains how to replace it.
/// </summary>
internal static partial class CronDialects
{
    private static readonly string[] Days = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];
    private static readonly string[] Weeks = ["1-7", "8-14", "15-21", "22-28", "29-31"];
    private static readonly DateTime SearchStart = new(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <summary>Returns why an expression is refused regardless of any setting, or null.</summary>
    /// <exception cref="CronFormatException">The expression is invalid.</exception>
    public static string? FindProblem(string expression)
    {
        // The year comes first, because most expressions that have one cannot be parsed.
        var fields = expression.Split(' ');
        if (CheckYearField(fields) is { } problem)
            return problem;

        var withoutYear = CronSyntax.WithoutYear(expression);
        var cron = CronSyntax.Parse(withoutYear);
        return CheckWeekdays(withoutYear.Split(' '), hasYear: withoutYear != expression, cron) ?? CheckDate(cron);
    }

    /// <summary>Returns the alternatives if a valid expression restricts both day fields; otherwise null.</summary>
    public static string? CheckDayFields(string expression)
    {
        if (expression.Split(' ') is not [.. var time, var day, var month, var weekday])
            return null;
        if (IsUnrestricted(day) || IsUnrestricted(weekday))
            return null;

        var problem = $"'{expression}' restricts both the day of the month and the day of the week. Unix cron runs " +
            "it if either matches, and some other schedulers only if both do.";
        var week = Array.IndexOf(Weeks, day) + 1;
        if (week > 0 && SingleWeekday().IsMatch(weekday))
            problem += $" For that weekday in week {week} of the month, write '{With("*", $"{weekday}#{week}")}'.";

        return $"{problem} For either day, add two jobs, with '{With(day, "*")}' and '{With("*", weekday)}'. If both " +
            $"must match, call {nameof(JobSchedule.MatchBothDays)}() on the schedule, or set the job's setting " +
            $"{nameof(JobSchedule.MatchBothDays)} to true.";

        string With(string newDay, string newWeekday) => string.Join(' ', [.. time, newDay, month, newWeekday]);
    }

    private static bool IsUnrestricted(string field) => field is "*" or "?" or "*/1";

    /// <summary>AWS requires a <c>?</c> in its third or fifth field, which are the hour and the month here.</summary>
    private static string? CheckYearField(string[] fields)
    {
        if (fields is not [_, _, var day, var month, var weekday, var year] || !Years().IsMatch(year))
            return null;

        // The fourth field is the day of the month here, so a question mark in it shows that seconds were meant.
        var isFromAws = month != "?" && (day == "?" || weekday == "?");
        if (!isFromAws)
            return null;

        return "It looks like an expression of AWS, whose sixth field is the year, but here the first of six fields " +
            $"is the second. Write '{NameWeekdays(fields[..^1], sunday: 1)}'.";
    }

    /// <summary>A <c>?</c> or a year is the mark of Quartz and AWS, which count weekdays from 1 for Sunday.</summary>
    private static string? CheckWeekdays(string[] fields, bool hasYear, CronExpression cron)
    {
        var numbers = WeekdayNumber().Matches(fields[^1]);
        var hasMark = hasYear || fields.Contains("?");
        var mayBeFromQuartz = hasMark && numbers.Count > 0 && numbers.All(day => day.Value != "0");
        if (!mayBeFromQuartz)
            return null;

        var inQuartz = NameWeekdays(fields, sunday: 1);
        if (CronSyntax.Parse(inQuartz).Equals(cron))
            return null;

        return "Quartz and AWS count weekdays from 1 for Sunday, but Unix cron and Spring count from 0. Write " +
            $"'{inQuartz}' if it is from Quartz or AWS, and otherwise '{NameWeekdays(fields, sunday: 0)}'.";
    }

    private static string? CheckDate(CronExpression cron) => cron.GetNextOccurrence(SearchStart) is null
        ? $"Its date never occurs. For a job that runs only on request, use {nameof(JobSchedule)}." +
            $"{nameof(JobSchedule.Manual)}, or 'manual' in the configuration."
        : null;

    /// <summary>Returns the expression with names instead of the numbers in its last field.</summary>
    private static string NameWeekdays(string[] fields, int sunday)
    {
        // A step without an end stops on Saturday in Quartz, but on the following Sunday here.
        var weekdays = sunday == 1 ? OpenStep().Replace(fields[^1], "$&-7") : fields[^1];
        var named = WeekdayNumber().Replace(weekdays, day => Days[(day.Value[^1] - '0' - sunday + 7) % Days.Length]);
        return string.Join(' ', [.. fields[..^1], named]);
    }

    /// <summary>A number after <c>/</c> is a step, and one after <c>#</c> is a week of the month.</summary>
    [GeneratedRegex("(?<![/#0-9])[0-9]+")]
    private static partial Regex WeekdayNumber();

    [GeneratedRegex("(?<=^|,)[0-9]+(?=/)")]
    private static partial Regex OpenStep();

    [GeneratedRegex("^([0-7]|[A-Za-z]+)$")]
    private static partial Regex SingleWeekday();

    [GeneratedRegex(@"^(\*|[0-9]{4})")]
    private static partial Regex Years();
}
