using System.Text.RegularExpressions;
using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>
/// Finds state that a file's own <c>COMMIT</c> would end. That statement is not sent, because the file is one
/// transaction, so the state would reach the statements after it.
/// </summary>
internal sealed partial class TransactionState
{
    private const RegexOptions Options =
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    private static readonly string[] s_executing =
        ["SET", "DO", "CALL", "SELECT", "WITH", "INSERT", "UPDATE", "DELETE"];

    private readonly SqlMigration _file;
    private readonly HashSet<string> _settingRoutines;

    /// <summary>Local settings and constraint modes, which can affect any statement.</summary>
    private readonly Dictionary<string, Origin> _settings = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Temporary tables and cursors, which affect only a statement that names them.</summary>
    private readonly Dictionary<string, Origin> _objects = new(StringComparer.OrdinalIgnoreCase);

    private int _commits;

    private TransactionState(SqlMigration file, HashSet<string> settingRoutines)
    {
        _file = file;
        _settingRoutines = settingRoutines;
    }

    /// <param name="pending">The files to check.</param>
    /// <param name="files">All files, whose functions and procedures a pending file may call.</param>
    public static void ThrowIfOutlivesCommit(IEnumerable<SqlScript> pending, IEnumerable<SqlMigration> files)
    {
        HashSet<string>? settingRoutines = null;
        foreach (var script in pending.Where(script => script.HasInnerCommit))
        {
            settingRoutines ??= new(files.SelectMany(SettingRoutinesOf), StringComparer.OrdinalIgnoreCase);
            var state = new TransactionState(script.Migration, settingRoutines);
            foreach (var statement in script.Statements)
                state.Read(statement);
        }
    }

    private static IEnumerable<string> SettingRoutinesOf(SqlMigration file)
    {
        // An applied file may be too large to load, but such a file rarely defines a routine with a local setting.
        var excerpts = file.Text.Excerpts();
        if (!excerpts.Any(text => LocalSettingsOf(text).Any()) || !excerpts.Any(RoutineWord().IsMatch))
            return [];

        try
        {
            var sql = file.Sql;
            return SqlSplitter.Split(sql, new(sql))
                .Where(statement => statement.CreatesRoutine && LocalSettingsOf(statement.Text).Any())
                .Select(statement => Call().Match(statement.Text).Groups["name"].Value)
                .ToList();
        }
        catch (FormatException)
        {
            // Such a file, which may be a rollback, has never been executed.
            return [];
        }
    }

    private static IEnumerable<string> LocalSettingsOf(string sql) =>
        NamesIn(LocalSet(), sql).Concat(NamesIn(LocalSetConfig(), sql)).Where(name => !Harmless().IsMatch(name));

    private static IEnumerable<string> NamesIn(Regex pattern, string sql)
    {
        // A MatchCollection would keep every match, and a statement may have millions of words.
        for (var match = pattern.Match(sql); match.Success; match = match.NextMatch())
            yield return match.Groups["name"].Value;
    }

    private void Read(SqlStatement statement)
    {
        if (statement.FollowsCommit)
            _commits++;

        if (Assignment().Match(statement.Text) is { Success: true } assignment)
            _settings.Remove(assignment.Groups["name"].Value);
        else if (FindEnded(statement) is { } ended)
            throw Refusal(ended, statement);

        AddStateOf(statement);
    }

    /// <summary>Returns state from before a commit that affects the statement.</summary>
    private Origin? FindEnded(SqlStatement statement)
    {
        if (_commits > 0 && _settings.Values.FirstOrDefault(IsEnded) is { } setting)
            return setting;

        if (_objects.Count == 0)
            return null;

        var names = NamesIn(Word(), statement.Text).Where(_objects.ContainsKey).ToList();
        if (statement.Is("DROP TABLE") || statement.Is("CLOSE"))
            names.ForEach(name => _objects.Remove(name));
        return names.Select(name => _objects.GetValueOrDefault(name)).FirstOrDefault(IsEnded);
    }

    private bool IsEnded(Origin? origin) => origin?.Commits < _commits;

    private void AddStateOf(SqlStatement statement)
    {
        if (statement.CreatesRoutine)
            return;

        foreach (var name in NamesIn(TransactionTable(), statement.Text))
            _objects[name] = Here("the temporary table");
        if (statement.Is("DECLARE") && !statement.Has("WITH HOLD"))
            _objects[Word().Match(statement.Text).NextMatch().Value] = Here("the cursor");
        if (!Array.Exists(s_executing, statement.Is))
            return;

        var calls = _settingRoutines.Count > 0 ? NamesIn(Call(), statement.Text).Where(_settingRoutines.Contains) : [];
        foreach (var name in LocalSettingsOf(statement.Text).Concat(calls))
            _settings[name] = Here("the local setting");

        Origin Here(string kind) => new(kind, statement.Line, _commits);
    }

    private InvalidOperationException Refusal(Origin ended, SqlStatement affected) => _file.Refusal(
        SqlCheck.TransactionState,
        ended.Line,
        $"{ended.Kind} would outlive the file's COMMIT and affect line {affected.Line}, because a file runs in one " +
        $"transaction. Split the file at that COMMIT, or begin it with '{SqlScript.Marker}'");

    /// <summary>Matches a statement that does nothing but replace the value of a setting.</summary>
    [GeneratedRegex(
        @"\A((RE)?SET\s+(?!CONSTRAINTS\b|TRANSACTION\b)((LOCAL|SESSION)\s+)?(?<name>[\w.""]+)" +
        @"|SELECT\s+(pg_catalog\.)?set_config\s*\(\s*'(?<name>[\w.]+)'\s*,\s*'[^']*'\s*,\s*\w+\s*\)\s*\z)",
        Options)]
    private static partial Regex Assignment();

    [GeneratedRegex(
        @"\bSET\s+(LOCAL\s+(?<name>[\w.""]+)|(?<name>CONSTRAINTS)\s+[\w""]|(?<name>TRANSACTION)\s[\w\s,]*\bONLY\b)",
        Options)]
    private static partial Regex LocalSet();

    /// <summary>Matches a call whose last argument, after any nested parentheses, is not false.</summary>
    [GeneratedRegex(
        @"\bset_config\s*\(\s*('(?<name>[\w.]+)')?(?>('[^']*'|[^'()]+|(?<depth>\()|(?<-depth>\)))*)" +
        @"(?<!\b(false|f|off)'*\s*)\)",
        Options)]
    private static partial Regex LocalSetConfig();

    /// <summary>These settings change how long a statement takes or what it reports, but not its result.</summary>
    [GeneratedRegex(@"\A(\w+_timeout|\w*work_mem|max_parallel_\w+|enable_\w+|jit|client_min_messages)\z", Options)]
    private static partial Regex Harmless();

    [GeneratedRegex(
        @"\bTEMP(ORARY)?\s+TABLE\s+(IF\s+NOT\s+EXISTS\s+)?(pg_temp\.)?""?(?<name>(?>\w+))[^;]*?" +
        @"\bON\s+COMMIT\s+(DROP|DELETE)\b",
        Options)]
    private static partial Regex TransactionTable();

    [GeneratedRegex(@"\b(?<name>\w+)""?\s*\(", Options)]
    private static partial Regex Call();

    [GeneratedRegex("FUNCTION|PROCEDURE", Options)]
    private static partial Regex RoutineWord();

    [GeneratedRegex(@"(?<name>\w+)", Options)]
    private static partial Regex Word();

    /// <summary>The statement that created some state, and the number of commits before it.</summary>
    private sealed record Origin(string Kind, int Line, int Commits);
}
