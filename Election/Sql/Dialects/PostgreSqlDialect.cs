using System.Data.Common;
using System.Globalization;
using System.Text.RegularExpressions;

namespace AspireElection.Stores.Sql;

/// <summary>PostgreSQL.</summary>
internal sealed partial class PostgreSqlDialect : Dialect
{
    /// <summary>A server that commits asynchronously would lose acknowledged writes in a crash.</summary>
    private const string CommitDurably =
        " RETURNING CASE WHEN current_setting('synchronous_commit') = 'off' " +
        "THEN set_config('synchronous_commit', 'local', true) END";

    private static readonly string FenceCreationLock = PostgresScripts.CreationLock("fence");

    public override SqlDialect Kind => SqlDialect.PostgreSql;

    public override string SelectTime => "SELECT (extract(epoch FROM clock_timestamp()) * 1000)::bigint";

    public override int MaxPartitions => PartitionElections.MaxPartitions;

    protected override string ConnectionType => "NpgsqlConnection";

    /// <summary>Positional parameters also work if the application has turned Npgsql's SQL rewriting off.</summary>
    public static string ToPositional(string sql) => NamedParameter().Replace(
        sql, match => FormattableString.Invariant($"${int.Parse(match.Groups[1].ValueSpan, provider: null) + 1}"));

    public override DbCommand CreateStatement(DbConnection connection, string sql, IReadOnlyList<object> values)
    {
        var command = CreateCommand(connection, ToPositional(sql), values);
        foreach (DbParameter parameter in command.Parameters)
            parameter.ParameterName = "";

        return command;
    }

    public override string DescribeSession(TableName table) => table.Schema is not null
        ? "SELECT current_database()::text"
        : "SELECT coalesce(current_database() || '.' || coalesce((SELECT nspname FROM pg_class c JOIN pg_namespace n " +
            $"ON n.oid = c.relnamespace WHERE c.oid = to_regclass('{table}')), current_schema()), ''), " +
            SearchPathCheck.Columns(table.Qualified);

    public override string InsertRecord(TableName table) => base.InsertRecord(table) + CommitDurably;

    public override string UpdateRecord(TableName table) => base.UpdateRecord(table) + CommitDurably;

    /// <summary>Locking the rows in order keeps the statements of two nodes from deadlocking.</summary>
    public override string UpdateRecords(TableName table, int count) => UpdateRecords(
        table.Qualified,
        count,
        keys => $"SELECT record_key FROM {table} WHERE record_key IN ({keys}) ORDER BY record_key FOR UPDATE") +
        CommitDurably;

    public override string CreateRecordsTable(TableName table) => CreateTable(
        table,
        PostgresScripts.CreationLock("records"),
        "record_key text PRIMARY KEY, version text NOT NULL, content text NOT NULL");

    public override string CountTables(TableName table) => $"SELECT count(to_regclass('{table}'))";

    public override string CreateFenceTable(TableName table) =>
        CreateTable(
            table,
            FenceCreationLock,
            "election text PRIMARY KEY, token bigint NOT NULL, node_id text NOT NULL, incarnation text NOT NULL");

    /// <summary>It shares the fence's lock, because both statements may create the schema.</summary>
    public override string CreateCommitTable(TableName table) =>
        CreateTable(table, FenceCreationLock, DefineCommitColumns("text NOT NULL", "text NOT NULL"));

    /// <summary>The commit of an aborted transaction rolls back without an error, but a savepoint fails.</summary>
    public override string CheckTransaction(TableName table) => "SAVEPOINT election_fence";

    public override string LimitIdleTime(TimeSpan limit) => string.Create(
        CultureInfo.InvariantCulture,
        $"SET LOCAL idle_in_transaction_session_timeout = {Math.Ceiling(limit.TotalMilliseconds)}");

    /// <summary>
    /// Npgsql clears its pool when the server ends a session, whereas <c>ClearPool</c> ignores a data source. This also
    /// reaches the session behind a pooler.
    /// </summary>
    public override Task EndSessionAsync(DbConnection connection, CancellationToken cancellationToken) =>
        RunFatalAsync(connection, "SELECT pg_terminate_backend(pg_backend_pid())", cancellationToken);

    public override SqlFailure Classify(DbException exception) => exception.SqlState switch
    {
        "23505" or "40001" or "40P01" or "42710" or "42P06" or "42P07" => SqlFailure.Conflict,
        "42P01" or "3F000" => SqlFailure.MissingTable,
        "3D000" => SqlFailure.MissingDatabase,
        _ when PostgresLogin.IsRefused(exception) => SqlFailure.LoginFailed,
        "42501" => SqlFailure.PermissionDenied,
        "25006" => SqlFailure.ReadOnly,
        "25P01" or "25P02" => SqlFailure.TransactionEnded,
        "55P03" => SqlFailure.Locked,
        _ => SqlFailure.Other,
    };

    [GeneratedRegex("@p([0-9]+)")]
    private static partial Regex NamedParameter();

    /// <summary>
    /// The schema is looked up first, because <c>CREATE SCHEMA IF NOT EXISTS</c> needs a permission even if it exists.
    /// </summary>
    private static string CreateTable(TableName table, string creationLock, string columns) =>
        $"DO $$ BEGIN PERFORM {creationLock}; " +
        (table.Schema is { } schema
            ? $"IF to_regnamespace('\"{schema}\"') IS NULL THEN CREATE SCHEMA \"{schema}\"; END IF; "
            : PostgresScripts.CreateCurrentSchema) +
        $"CREATE TABLE IF NOT EXISTS {table} ({columns}); END $$";
}
