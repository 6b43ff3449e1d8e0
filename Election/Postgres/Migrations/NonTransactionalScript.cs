using System.Text.RegularExpressions;
using AspireElection.Fencing;
using AspireElection.Stores.Postgres;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Migrations;

/// <summary>
/// Applies a migration file that has the no-transaction <see cref="SqlScript.Marker"/>. Such a file cannot be atomic,
/// so each step (a single statement or an explicit transaction in the file) is recorded when it succeeds, and a retry
/// resumes after the last recorded step.
/// </summary>
internal sealed partial class NonTransactionalScript(
    SqlScript script, NpgsqlDataSource database, Term term, TimeSpan leaseDuration)
{
    // A blocking wait for the advisory lock would hold a snapshot, and CREATE INDEX CONCURRENTLY in the session that
    // holds the lock would wait for that snapshot. The tenants of one database apply the same file concurrently.
    private const string Lock = """
        SELECT pg_try_advisory_lock(hashtextextended(
                concat('AspireElection migration ', $1::text, CASE WHEN $2 THEN ' ' || current_schema() END), 0)),
            CASE WHEN version() ~* 'linux' THEN set_config('client_connection_check_interval', '1000', false) END
        """;

    private const string Timeouts =
        "SELECT pg_catalog.set_config('idle_session_timeout', $1, false), " +
        "pg_catalog.set_config('idle_in_transaction_session_timeout', $1, false)";

    private string File => script.Migration.File;

    private string StepPrefix => $"{File} (step ";

    /// <summary>Whether a name in <c>applied_migrations</c> records one step of an unfinished file.</summary>
    public static bool IsProgressRow(string name) => ProgressRow().IsMatch(name);

    public async Task ApplyAsync(ScriptConnections connections, CancellationToken cancellationToken)
    {
        using var text = script.Statements.OpenText();
        // The migration file's advisory lock and settings last as long as the session, so no other client may get that
        // session.
        await using var session = await connections.OpenAsync(cancellationToken);
        var connection = session.Connection;
        if (await connections.IsSharedAsync(connection, cancellationToken))
            throw new InvalidOperationException(
                $"{File} runs outside a transaction and needs one server session, but the pooler shares sessions " +
                "between clients. Connect to the server directly, or through a pool in session mode.");
        await SetIdleTimeoutsAsync(connection, cancellationToken);
        var label = MigrationSessions.LabelSetting(term, isLocal: false);
        await connection.RunAsync([new($"SELECT {label}")], cancellationToken);
        var isForTenant = TenantLeases.IsOfTenant(term);
        if (await connection.RunAsync([Sql.Command(Lock, File, isForTenant)], cancellationToken) is not true)
            throw new InvalidOperationException(
                $"{File}: an earlier attempt is still running in the database. " +
                "The file is retried when that has ended; no action is needed.");
        // Only this session is certain to be on the primary. A standby may lack steps, which would then be repeated.
        var applied = await AppliedMigrations.ReadAsync(
            connection, term.Election, ownFiles: null, owner: null, cancellationToken);
        if (!applied.ContainsKey(File))
            await RunStepsAsync(connection, text, applied, cancellationToken);
    }

    private async Task RunStepsAsync(
        NpgsqlConnection connection,
        TextReader text,
        Dictionary<string, string> applied,
        CancellationToken cancellationToken)
    {
        var session = new ScriptSession(script, connection);
        Dictionary<string, int> occurrences = [];
        // A former leader is refused here, and again when each migration step is recorded in applied_migrations.
        await FencedAsync(_ => Task.CompletedTask, cancellationToken);
        foreach (var step in Steps(text))
        {
            // The steps of a migration file are named by a hash of their SQL, so that fixing or inserting one does not
            // repeat the others.
            var checksum = SqlDigest.Of(TextsOf(step).SelectMany(SqlText.ChunksOf)).Checksum;
            var name = FormattableString.Invariant(
                $"{StepPrefix}{checksum[..12]}-{occurrences[checksum] = occurrences.GetValueOrDefault(checksum) + 1})");
            if (applied.ContainsKey(name) && !ChangesSettings(step[0]))
                continue;
            await DropInvalidIndexAsync(connection, step[0], cancellationToken);
            foreach (var statement in step)
                await session.RunAloneAsync(statement, cancellationToken);
            // The migration step has taken effect, so it is recorded even during a shutdown.
            using var limit = new CancellationTokenSource(leaseDuration, BootClock.Instance);
            await FencedAsync(
                fenced => AppliedMigrations.TryAddAsync(fenced, name, checksum, term, limit.Token), limit.Token);
            await SetIdleTimeoutsAsync(connection, cancellationToken);
        }

        await FencedAsync(
            async fenced =>
            {
                await AppliedMigrations.TryAddAsync(fenced, File, script.Migration.Checksum, term, cancellationToken);
                await AppliedMigrations.RemoveAllAsync(fenced, StepPrefix, cancellationToken);
            },
            cancellationToken);
    }

    private static IEnumerable<string> TextsOf(List<SqlStatement> step)
    {
        var separator = "";
        foreach (var statement in step)
        {
            yield return separator;
            yield return statement.Text;
            yield return statement.Rows.Value ?? "";
            separator = ";";
        }
    }

    private static bool ChangesSettings(SqlStatement statement) =>
        statement.Is("SET") || statement.Is("RESET") || SetConfig().IsMatch(statement.Text);

    private static async Task DropInvalidIndexAsync(
        NpgsqlConnection connection, SqlStatement statement, CancellationToken cancellationToken)
    {
        if (IndexStatement.Parse(statement.Text) is { } created
            && await connection.RunAsync(
                [Sql.Command(IndexStatement.FindInvalid, created.Index, created.Table)],
                cancellationToken) is string invalid)
            await connection.RunAsync([new($"DROP INDEX CONCURRENTLY {invalid}")], cancellationToken);
    }

    private IEnumerable<List<SqlStatement>> Steps(TextReader text)
    {
        List<SqlStatement> step = [];
        foreach (var statement in script.Statements.ReadFrom(text))
        {
            step.Add(statement);
            if (step[0].BeginsTransaction && (!statement.CommitsTransaction || statement.Has("AND CHAIN")))
                continue;
            yield return step;
            step = [];
        }

        if (step.Count > 0)
            yield return [.. step, new SqlStatement("COMMIT", step[^1].Line)];
    }

    /// <summary>
    /// Sets idle timeouts, so that the server ends the session of a frozen process and releases its lock.
    /// </summary>
    private async Task SetIdleTimeoutsAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        await connection.RunAsync([Sql.Command(Timeouts, Sql.Milliseconds(leaseDuration * 3))], cancellationToken);

    /// <summary>
    /// Runs a fenced write on a second connection, which the migration file's SET statements do not affect.
    /// </summary>
    private async Task FencedAsync(Func<NpgsqlConnection, Task> write, CancellationToken cancellationToken)
    {
        await using var fenced =
            await PostgresFencedTransaction.BeginAsync(database, term, leaseDuration, cancellationToken);
        await write(fenced.Connection);
        await fenced.CommitAsync(cancellationToken);
    }

    [GeneratedRegex(@" \(step [0-9a-f]{12}-[0-9]+\)\z")]
    private static partial Regex ProgressRow();

    [GeneratedRegex(
        @"\ASELECT\s+(pg_catalog\.)?set_config\s*\(", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SetConfig();
}
