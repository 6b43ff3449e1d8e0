using System.Text.RegularExpressions;
using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Refuses SQL that Flyway or Liquibase would skip, or would run only if a condition holds.</summary>
internal static partial class Conditions
{
    private const RegexOptions Options =
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    public static bool IsLiquibase(IReadOnlyList<SqlComment> comments) =>
        comments.Any(comment => Changeset().IsMatch(comment.Text));

    /// <summary>Returns a value of the <c>.conf</c> file beside a Flyway script, in lower case, or null.</summary>
    public static string? FlywaySetting(SqlMigration file, string name)
    {
        if (file.FlywaySettings.Length == 0)
            return null;

        return Setting().Matches(file.FlywaySettings)
            .LastOrDefault(setting => setting.Groups["name"].Value.Equals(name, StringComparison.OrdinalIgnoreCase))
            ?.Groups["value"].Value.Trim().ToLowerInvariant();
    }

    public static void ThrowIfAny(SqlMigration file, IReadOnlyList<SqlComment> comments)
    {
        if (FlywaySetting(file, "shouldExecute") is not (null or "true"))
        {
            file.Refuse(
                SqlCheck.Condition,
                line: null,
                $"{file.File}{SqlMigration.SettingsExtension} sets shouldExecute, but the file would run regardless. " +
                "Remove both files, or add a step for them only if the condition holds");
        }

        if (IsLiquibase(comments) && comments.FirstOrDefault(IsCondition) is { } condition)
        {
            file.Refuse(
                SqlCheck.Condition,
                file.LineAt(condition.Position),
                "this Liquibase condition is not evaluated, so the SQL after it would run regardless. Remove that " +
                "SQL, or test the condition in a DO block");
        }
    }

    private static bool IsCondition(SqlComment comment) =>
        Directive().IsMatch(comment.Text) ||
        (Changeset().IsMatch(comment.Text) && Attribute().Matches(comment.Segment.Value!).Any(MaySwitchOff));

    private static bool MaySwitchOff(Match attribute)
    {
        var value = attribute.Groups["value"].Value.ToLowerInvariant();
        return attribute.Groups["name"].Value.ToLowerInvariant() switch
        {
            "ignore" => value != "false",
            "dbms" => !IncludesPostgres(value.Split(',', StringSplitOptions.TrimEntries)),
            _ => value.Length > 0,
        };
    }

    private static bool IncludesPostgres(string[] databases)
    {
        if (databases.Contains("!postgresql") || databases.Contains("none"))
            return false;

        return databases.Contains("postgresql") || databases.Contains("all")
            || databases.All(database => database.StartsWith('!'));
    }

    [GeneratedRegex(@"\A--\s*changeset\s[^:]+:", Options)]
    private static partial Regex Changeset();

    [GeneratedRegex(@"\A--\s*(precondition-\w|ignoreLines:)", Options)]
    private static partial Regex Directive();

    [GeneratedRegex(
        """\s(?<name>ignore|dbms|contexts?|contextFilter|labels):\s*("(?<value>[^"]*)"|(?<value>\S+))""", Options)]
    private static partial Regex Attribute();

    [GeneratedRegex(@"^[ \t]*(flyway\.)?(?<name>\w+)[ \t]*[=:](?<value>.*)", Options | RegexOptions.Multiline)]
    private static partial Regex Setting();
}
