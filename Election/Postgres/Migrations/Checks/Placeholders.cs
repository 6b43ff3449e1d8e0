using System.Text.RegularExpressions;
using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Refuses a placeholder that another tool would replace, because the server would receive its name.</summary>
internal sealed partial class Placeholders(SqlMigration file, ScriptLayout layout)
{
    private const string FlywayStyle = @"\$\{[A-Za-z_][\w.:-]*\}";

    /// <summary>A text such as <c>$sha256$</c> begins a password's hash.</summary>
    private const string DbUpStyle = @"\$(?!sha[0-9]|md5|argon2|pbkdf2|[bs]crypt)[A-Za-z_][\w-]*\$";

    /// <summary>The forms of grate and tern. <c>{{NULL}}</c> is an array.</summary>
    private const string BraceStyle = @"\{\{((?!(?i:null)\})[A-Za-z_]\w*| ?(\.\w+|env ""\w+"") ?)\}\}";

    private const string AnyStyle = $"{FlywayStyle}|{DbUpStyle}|{BraceStyle}";

    public void ThrowIfAny()
    {
        // Each style has one of these characters, and most files have neither.
        if (file.Sql.AsSpan().IndexOfAny('$', '{') < 0)
            return;

        var position = Candidates().FirstOrDefault(layout.IsCode, defaultValue: -1);
        if (position < 0)
            return;

        // The message omits the text, which may include a default value.
        file.Refuse(
            SqlCheck.Placeholder,
            file.LineAt(position),
            "this line has a placeholder, which would be sent as text. Write the value, or replace the placeholder " +
            "in a function that you pass to AddSqlMigrations. Set a password in a separate step");
    }

    private IEnumerable<int> Candidates()
    {
        if (Conditions.FlywaySetting(file, "placeholderReplacement") == "false")
            return [];

        // Elsewhere, a placeholder within a longer string is data, such as the template of a message.
        var isSubstituted = FlywayName().IsMatch(file.File) || Conditions.IsLiquibase(layout.Comments);
        var anywhere = isSubstituted ? Positions(FlywayPlaceholder()) : [];
        return anywhere.Concat(GooseVariables()).Concat(Positions(WholeQuotation()));
    }

    /// <summary>goose reads its annotations line by line, so they also count within a function's body.</summary>
    private IEnumerable<int> GooseVariables()
    {
        if (!file.Sql.Contains("ENVSUB", StringComparison.OrdinalIgnoreCase))
            yield break;

        var isOn = false;
        foreach (Match match in SwitchOrVariable().Matches(file.Sql))
        {
            if (match.Groups["state"].Success)
                isOn = match.Groups["state"].Value.Equals("ON", StringComparison.OrdinalIgnoreCase);
            else if (isOn)
                yield return match.Index;
        }
    }

    private IEnumerable<int> Positions(Regex pattern) => pattern.Matches(file.Sql).Select(match => match.Index);

    [GeneratedRegex(@"(\A|[./\\])([VvB][0-9]+([._][0-9]+)*(__|\.sql\z)|R__)")]
    private static partial Regex FlywayName();

    [GeneratedRegex(FlywayStyle)]
    private static partial Regex FlywayPlaceholder();

    [GeneratedRegex(
        @"--[ \t]*\+goose[ \t]+ENVSUB[ \t]+(?<state>ON|OFF)\b|(?<!\$)\$(\{|[a-z_]\w*(?![\w$]))",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SwitchOrVariable();

    /// <summary>
    /// Matches a string or the quoted name of an object that consists of a placeholder, also in a function's body. A
    /// cast to an array shows that braces are data, and so does a call of <c>replace</c> that searches for them.
    /// </summary>
    [GeneratedRegex(
        $@"'({AnyStyle})'(?!::[\w ]+\[)(?<!\b(?i:replace)\s*\([^;]{{0,200}},\s*'[^']*'(?=\s*,))" +
        $@"|""({AnyStyle})""(?<=\b(?i:ROLE|USER|SCHEMA|DATABASE|TABLE|EXISTS)\s+""[^""]*"")")]
    private static partial Regex WholeQuotation();
}
