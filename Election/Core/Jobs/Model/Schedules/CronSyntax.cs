using System.Text.RegularExpressions;
using Cronos;

namespace AspireElection.Jobs;

/// <summary>Parses cron expressions.</summary>
internal static partial class CronSyntax
{
    /// <summary>Separates the fields of a cron expression by single spaces.</summary>
    public static string Normalize(string expression) =>
        string.Join(' ', expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    /// <summary>Removes Quartz's seventh field from a normalized expression if it matches every year.</summary>
    public static string WithoutYear(string expression) =>
        expression.Split(' ') is [_, _, _, _, _, _, "*"] ? expression[..^2] : expression;

    /// <exception cref="CronFormatException">The normalized expression is invalid.</exception>
    public static CronExpression Parse(string expression)
    {
        var fields = expression.Split(' ');
        if (fields.Length == 7)
            throw new CronFormatException(
                "It has seven fields. Quartz's seventh field, the year, must be * or omitted.");
        if (Hash().IsMatch(expression))
            throw new CronFormatException(
                "H (a hashed value, as in Jenkins) is not supported; replace it with a number, " +
                "or with * before a step.");
        return CronExpression.Parse(
            FullName().Replace(expression, name => name.Value[..3]),
            fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
    }

    /// <summary>
    /// Whether a valid, normalized expression has a wildcard, a range or a step in its time of day, instead of fixed
    /// times.
    /// </summary>
    public static bool IsInterval(string expression)
    {
        if (expression.StartsWith('@'))
            return expression.ToUpperInvariant() is "@HOURLY" or "@EVERY_MINUTE" or "@EVERY_SECOND";

        return expression.Split(' ')[..^3].Any(field => field.AsSpan().ContainsAny("*?-/"));
    }

    [GeneratedRegex(@"(^|[ ,])H($|[ ,/(])", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Hash();

    [GeneratedRegex(
        "(Sun|Mon|Tues|Wednes|Thurs|Fri|Satur)day|" +
        "January|February|March|April|June|July|August|September|October|November|December",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex FullName();
}
