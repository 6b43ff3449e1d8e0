using System.Data.Common;
using System.Globalization;
using System.Text;

namespace AspireElection.Stores.Sql;

/// <summary>MySQL and MariaDB.</summary>
internal sealed class MySqlDialect : Dialect
{
    private const string Storage = "ENGINE = InnoDB CHARACTER SET ascii COLLATE ascii_bin";

    /// <summary>Leaves room below a mark for the writes that further fences of its transaction count.</summary>
    private const string MarkScale = "1000000000";

    public override SqlDialect Kind => SqlDialect.MySql;

    public override string SelectTime => "SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)) DIV 1000";

    /// <summary>Applies to later transactions only, or immediately if there is none.</summary>
    public override string RenewGuard => "SET SESSION TRANSACTION READ ONLY";

    public override string ProbeTransaction => "SAVEPOINT election_probe; RELEASE SAVEPOINT election_probe";

    public override bool AutocommitsAfterEnd => true;

    public override string ResetIdleTime => "SET SESSION wait_timeout = DEFAULT";

    public override bool OutwaitsIdleTime => true;

    public override bool CommitsOnCreate => true;

    /// <remarks>
    /// MySqlConnector cancels a timed-out command on a timer thread, where a race with the command's end can throw and
    /// end the process. The store's own cancellation must therefore have finished long before.
    /// </remarks>
    public override TimeSpan CommandTimeout => TimeSpan.FromMinutes(1);

    public override int MaxPartitions => PartitionElections.MaxPartitions;

    protected override string ConnectionType => "MySqlConnection";

    protected override string ReadCurrent => " FOR UPDATE";

    /// <summary>MySqlConnector enlists with XA by default, and the server then refuses the later statements.</summary>
    public override bool RefusesAfterAmbientEnd(DbConnection connection)
    {
        var usesXa = SqlTarget.Find(new() { ConnectionString = connection.ConnectionString }, "UseXaTransactions");
        return !Drivers.IsMySqlData(connection) && usesXa?.ToUpperInvariant() is not ("FALSE" or "NO");
    }

    /// <summary>
    /// After a deadlock, the next statement begins a transaction that can write but is never committed. After a
    /// statement that commits by itself, the session is read-only.
    /// </summary>
    public override string GuardSession(TableName table) =>
        $"SELECT @@autocommit; {RenewGuard}; SET autocommit = 0; {MarkTransaction(table)}";

    /// <summary>
    /// A savepoint cannot be the mark, because the application's release of an earlier one would remove it. The row is
    /// missing if a rollback to a savepoint has undone the first fence.
    /// </summary>
    public override string MarkTransaction(TableName table) =>
        $"INSERT INTO {table} (election, token, node_id, incarnation, writes) " +
        $"VALUES (@p0, 0, '', '', @p1 * {MarkScale}) ON DUPLICATE KEY UPDATE writes = @p1 * {MarkScale}";

    /// <summary>
    /// A rollback removes the mark. A commit keeps it, but the read-only session then refuses the lock. A plain read
    /// would start the transaction's snapshot. The comments apply on the versions that have <c>NOWAIT</c>.
    /// </summary>
    public override string CheckTransaction(TableName table) =>
        $"SELECT COUNT(*) FROM {table} WHERE election = @p0 AND writes DIV {MarkScale} = @p1 " +
        "FOR UPDATE /*!80001 NOWAIT */ /*M!100300 NOWAIT */";

    public override string ReleaseSession(bool autocommit) =>
        $"ROLLBACK; SET SESSION TRANSACTION READ WRITE; SET autocommit = {(autocommit ? "1" : "0")}";

    public override string DescribeSession(TableName table) =>
        $"SELECT IF(@@autocommit, {(table.Schema is null ? "COALESCE(DATABASE(), '')" : "''")}, NULL)";

    public override string CreateRecordsTable(TableName table) =>
        $"CREATE TABLE IF NOT EXISTS {table} (record_key varchar(200) NOT NULL PRIMARY KEY, " +
        $"version varchar(64) NOT NULL, content mediumtext NOT NULL) {Storage}";

    /// <summary><c>INSERT IGNORE</c> would also hide errors other than a duplicate key.</summary>
    public override string InsertRecord(TableName table) =>
        $"INSERT INTO {table} (record_key, version, content) VALUES (@p0, @p1, {Content("@p2")})";

    /// <summary>
    /// Drivers put parameters into the statement's text, and corrupt their backslashes unless they know whether the
    /// session has the SQL mode <c>NO_BACKSLASH_ESCAPES</c>.
    /// </summary>
    public override string EncodeContent(string content) => Convert.ToBase64String(Encoding.UTF8.GetBytes(content));

    /// <summary>The optimizer would scan a small table, and so lock the rows of all nodes.</summary>
    public override string UpdateRecords(TableName table, int count) =>
        UpdateRecords($"{table} FORCE INDEX (PRIMARY)", count);

    public override string CountTables(TableName table) =>
        "SELECT COUNT(*) FROM information_schema.tables " +
        $"WHERE table_schema = {(table.Schema is null ? "DATABASE()" : $"'{table.Schema}'")} " +
        $"AND table_name = '{table.Table}'";

    public override string CreateFenceTable(TableName table) =>
        $"CREATE TABLE IF NOT EXISTS {table} (election varchar(200) NOT NULL PRIMARY KEY, token bigint NOT NULL, " +
        "node_id varchar(500) NOT NULL, incarnation varchar(500) NOT NULL, writes bigint NOT NULL DEFAULT 0) " +
        Storage;

    /// <summary>
    /// This locks an existing row exclusively. <c>INSERT IGNORE</c> would take a shared lock, and two transactions that
    /// both upgrade it deadlock.
    /// </summary>
    public override string InsertFence(TableName table) =>
        $"INSERT INTO {table} (election, token, node_id, incarnation) VALUES (@p0, 0, '', '') " +
        "ON DUPLICATE KEY UPDATE election = election";

    /// <summary>The counter changes the row, because a driver can report an unchanged row as not affected.</summary>
    public override string AdvanceFence(TableName table) =>
        $"UPDATE {table} SET token = @p1, node_id = @p2, incarnation = @p3, writes = writes + 1 " +
        $"WHERE election = @p0 AND ({FenceCondition})";

    public override string CreateCommitTable(TableName table) =>
        $"CREATE TABLE IF NOT EXISTS {table} (" +
        DefineCommitColumns("varchar(32) NOT NULL", "mediumtext CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL") +
        $") {Storage}";

    public override string LimitIdleTime(TimeSpan limit) =>
        string.Create(CultureInfo.InvariantCulture, $"SET SESSION wait_timeout = {Math.Ceiling(limit.TotalSeconds)}");

    /// <summary>MySqlConnector's <c>ClearPool</c> ignores a data source, so the sessions end one by one.</summary>
    public override Task EndSessionAsync(DbConnection connection, CancellationToken cancellationToken) =>
        RunFatalAsync(connection, "KILL CONNECTION_ID()", cancellationToken);

    /// <summary>The server numbers its sessions by counting them.</summary>
    public override async Task<string?> FindDemotedSessionsAsync(
        DbConnection connection, CancellationToken cancellationToken)
    {
        await using var command = CreateCommand(connection, "SHOW GLOBAL STATUS LIKE 'Connections'", []);
        await using var rows = await command.ExecuteReaderAsync(cancellationToken);
        return await rows.ReadAsync(cancellationToken) &&
            long.TryParse(rows.GetString(1), CultureInfo.InvariantCulture, out var newest)
            ? FormattableString.Invariant($"SELECT CONNECTION_ID() <= {newest} AND (@@read_only OR @@innodb_read_only)")
            : null;
    }

    public override SqlFailure Classify(DbException exception) => NumberOf(exception, "Server Error Code") switch
    {
        1020 or 1050 or 1062 or 1213 or 3101 => SqlFailure.Conflict,
        1146 => SqlFailure.MissingTable,
        1046 or 1049 => SqlFailure.MissingDatabase,
        1044 or 1045 or 1698 => SqlFailure.LoginFailed,
        1142 or 1143 => SqlFailure.PermissionDenied,
        1036 or 1290 or 1792 or 1836 => SqlFailure.ReadOnly,
        1305 => SqlFailure.TransactionEnded,
        1205 or 3572 => SqlFailure.Locked,
        _ => SqlFailure.Other,
    };

    protected override string InsertCommit(TableName table, string values, string hasKey) =>
        $"INSERT INTO {table} ({CommitColumns}) VALUES ({values}) ON DUPLICATE KEY UPDATE ticks = ticks";

    protected override string Content(string encoded) => $"FROM_BASE64({encoded})";

    protected override string Quote(string name) => $"`{name}`";
}
