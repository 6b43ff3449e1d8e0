using System.Text.RegularExpressions;
using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Refuses a file whose name shows that the tool it was written for does not run it as a migration.</summary>
/// <param name="names">The names of all files of the step, including those that were applied.</param>
/// <param name="rollbacks">The files that are never executed.</param>
internal sealed partial class FileNames(IEnumerable<string> names, RollbackFiles rollbacks)
{
    private const string Start = @"(\A|[./\\])";
    private const string RollbackWord = "(?i:downs?|downgrade|undo|roll[_-]?back|revert)";

    /// <summary>A word of a name follows a separator, or is capitalized as in <c>OrdersDown</c>.</summary>
    private const string WordStart = "((?<![A-Za-z])|(?<=[a-z])(?=[A-Z]))";

    private bool? _hasFlywayNames;
    private bool? _hasPairNames;

    private IEnumerable<string> Executed => names.Where(name => !rollbacks.Contains(name));

    private bool HasFlywayNames => _hasFlywayNames ??= names.Any(VersionedFlywayName().IsMatch);

    private bool HasPairNames => _hasPairNames ??= names.Any(PairName().IsMatch);

    private ILookup<string, string> ByStem => field ??= Executed.ToLookup(StemOf);

    private ILookup<string, string> ByVersion => field ??=
        Executed.SelectMany(ValuesOf, (name, value) => (name, value)).ToLookup(file => file.value, file => file.name);

    public void ThrowIfNoMigration(SqlMigration file)
    {
        if (MayBeRollback(file.File))
        {
            file.Refuse(
                SqlCheck.Rollback,
                line: null,
                "its name suggests that it undoes another file, but it would run. If it is a rollback, remove it, " +
                "or end its name with .down.sql");
        }

        if (IsCallback(file.File))
        {
            file.Refuse(
                SqlCheck.Callback,
                line: null,
                "it has the name of a Flyway callback, but would run once, as a migration. Remove it, or move its " +
                "statements into a versioned file");
        }

        if (Baseline().IsMatch(file.File))
        {
            file.Refuse(
                SqlCheck.Baseline,
                line: null,
                "it has the name of a Flyway baseline, but would run in addition to the files that it replaces. " +
                "Remove it, or squash the files as the migrations guide describes");
        }

        if (EnvironmentScript().IsMatch(file.File))
        {
            file.Refuse(
                SqlCheck.Condition,
                line: null,
                "its name limits it to some environments, as in grate, but it would run in all of them. Remove it, " +
                "or add a step for it only in those environments");
        }

        if (FindReasonToIgnore(file.File) is { } reason)
        {
            file.Refuse(
                SqlCheck.Name,
                line: null,
                $"{reason}, but it would run. Remove it, or name it like the other files if it is a migration");
        }
    }

    private static string[] ValuesOf(string name) =>
        FileVersion.Of(name) is { } version ? [version.Value, version.FullValue] : [];

    /// <summary>Returns what the names of a migration and its rollback have in common.</summary>
    private static string StemOf(string name) => Direction().Replace(name, "").ToUpperInvariant();

    private string? FindReasonToIgnore(string name)
    {
        if (MergeLeftover().IsMatch(name))
            return "it is named like a leftover of a merge";

        if (!FlywayName().IsMatch(name) && !IsCallback(name) && HasFlywayNames)
            return "other files have Flyway's names, such as V1__orders.sql, and Flyway would ignore this one";

        // Other runners use that ending too, after any kind of version.
        return !name.EndsWith(".up.sql", StringComparison.OrdinalIgnoreCase) && HasPairNames
            ? "other files have the names of golang-migrate, such as 1_orders.up.sql, which would ignore this one"
            : null;
    }

    private bool MayBeRollback(string name)
    {
        if (!AnyRollbackWord().IsMatch(name) || name.EndsWith(".up.sql", StringComparison.OrdinalIgnoreCase))
            return false;

        var stem = StemOf(name);
        if (stem.Length == 0 || ByStem[stem].Any(other => other != name))
            return true;

        return RollbackName().IsMatch(name) && FileVersion.Of(name) is { } version
            && ByVersion[version.FullValue].Any(other => other != name);
    }

    /// <summary>Outside a Flyway folder, <c>createSchema.sql</c> is an ordinary name.</summary>
    private bool IsCallback(string name) =>
        Callback().IsMatch(name) ||
        (CreateSchemaCallback().IsMatch(name) && names.Any(other => FileVersion.Of(other) is { HasLetterV: true }));

    [GeneratedRegex(WordStart + RollbackWord + "(?![a-z])")]
    private static partial Regex AnyRollbackWord();

    /// <summary>Matches <c>3_rollback.sql</c>, <c>3.undo.orders.sql</c> and <c>undo_3.sql</c>.</summary>
    [GeneratedRegex(
        $@"{WordStart}{RollbackWord}\.(?i:sql)\z|\.{RollbackWord}\.|{Start}{RollbackWord}[^0-9A-Za-z]*[Vv]?[0-9]")]
    private static partial Regex RollbackName();

    [GeneratedRegex($@"{WordStart}({RollbackWord}|(?i:up|do))(?![a-z])|\.(?i:sql)\z|[\W_]")]
    private static partial Regex Direction();

    [GeneratedRegex(
        Start + "(before|after)(Each)?" +
        "(Migrate|Repeatables|Versioned|Undo|Clean|Info|Validate|Baseline|Repair|Connect|CreateSchema)" +
        @"(Statement)?(Error|Applied|OperationFinish)?(__|\.sql\z)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Callback();

    [GeneratedRegex(Start + @"createSchema(__|\.sql\z)")]
    private static partial Regex CreateSchemaCallback();

    [GeneratedRegex(Start + "B[0-9]+([._][0-9]+)*__")]
    private static partial Regex Baseline();

    [GeneratedRegex(Start + "V[0-9]+([._][0-9]+)*__")]
    private static partial Regex VersionedFlywayName();

    [GeneratedRegex(Start + @"([VUB][0-9]+([._][0-9]+)*(__|\.(?i:sql)\z)|R__)")]
    private static partial Regex FlywayName();

    [GeneratedRegex(Start + @"[0-9]+_.*\.up\.(?i:sql)\z")]
    private static partial Regex PairName();

    /// <summary>Matches the copies that <c>git mergetool</c> makes, such as <c>V2__a_REMOTE_4711.sql</c>.</summary>
    [GeneratedRegex(@"([._](BACKUP|BASE|LOCAL|REMOTE)[._][0-9]+|\.orig)\.sql\z")]
    private static partial Regex MergeLeftover();

    [GeneratedRegex(@"\.ENV\.|\.(?i:env)\.[^.]+\.")]
    private static partial Regex EnvironmentScript();
}
