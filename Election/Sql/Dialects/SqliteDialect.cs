using System.Data.Common;

namespace AspireElection.Stores.Sql;

/// <summary>SQLite.</summary>
internal sealed class SqliteDialect : Dialect
{
    /// <summary>Without this, Microsoft.Data.Sqlite sleeps for 150 ms whenever another process is writing.</summary>
    private const string WaitForLocks = "PRAGMA busy_timeout = 1000";

    public override SqlDialect Kind => SqlDialect.Sqlite;

    public override string SelectTime => "SELECT CAST((julianday('now') - 2440587.5) * 86400000 AS INTEGER)";

    protected override string ConnectionType => "SqliteConnection";

    public override TableName Name(string? schema, string table) => base.Name(null, table);

    public override string CreateRecordsTable(TableName table) =>
        $"CREATE TABLE IF NOT EXISTS {table} " +
        "(record_key TEXT NOT NULL PRIMARY KEY, version TEXT NOT NULL, content TEXT NOT NULL)";

    public override string CountTables(TableName table) =>
        $"SELECT COUNT(*) FROM sqlite_master WHERE type = 'table' AND name = '{table.Table}' COLLATE NOCASE";

    public override string CreateFenceTable(TableName table) =>
        $"CREATE TABLE IF NOT EXISTS {table} (election TEXT NOT NULL PRIMARY KEY, token INTEGER NOT NULL, " +
        "node_id TEXT NOT NULL, incarnation TEXT NOT NULL)";

    public override string CreateCommitTable(TableName table) =>
        $"CREATE TABLE IF NOT EXISTS {table} ({DefineCommitColumns("TEXT NOT NULL", "TEXT NOT NULL")})";

    /// <summary>A pooled connection would keep using a file that has been deleted or replaced.</summary>
    public override async Task OpenAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        var settings = new DbConnectionStringBuilder { ConnectionString = connection.ConnectionString };
        settings["Pooling"] = false;
        connection.ConnectionString = settings.ConnectionString;
        await connection.OpenAsync(cancellationToken);
        await using var command = CreateCommand(connection, WaitForLocks, []);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>A missing table has no error code, and every driver passes on SQLite's untranslated messages.</summary>
    public override SqlFailure Classify(DbException exception)
    {
        if (Says(exception, "no such table"))
            return SqlFailure.MissingTable;
        if (Says(exception, "unable to open database"))
            return SqlFailure.MissingDatabase;
        if (Says(exception, "readonly database"))
            return SqlFailure.ReadOnly;
        if (Says(exception, "is locked"))
            return SqlFailure.Locked;
        return SqlFailure.Other;
    }

    private static bool Says(DbException exception, string text) =>
        exception.Message.Contains(text, StringComparison.Ordinal);
}
