using System.Data.Common;

namespace AspireElection.Stores.Sql;

/// <summary>SQL Server and Azure SQL Database.</summary>
internal sealed class SqlServerDialect : Dialect
{
    private const string Binary = "COLLATE Latin1_General_100_BIN2 NOT NULL";

    /// <summary>The driver's count includes the rows that triggers change, and <c>NOCOUNT</c> hides it.</summary>
    private const string SelectCount = "; SELECT @@ROWCOUNT";

    /// <summary>A pooled connection keeps the isolation level of its last transaction.</summary>
    private const string ReadCommitted = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; ";

    /// <summary>The value 2 in <c>@@OPTIONS</c> is <c>IMPLICIT_TRANSACTIONS</c>.</summary>
    private const string HasAutocommit = "@@OPTIONS & 2 = 0";

    private const string DefaultSchema = "dbo";
    private const int MaxShortString = 4000;

    public override SqlDialect Kind => SqlDialect.SqlServer;

    public override string SelectTime => "SELECT DATEDIFF_BIG(millisecond, '19700101', SYSUTCDATETIME())";

    public override bool AutocommitsAfterEnd => true;

    protected override string ConnectionType => "SqlConnection";

    /// <summary>
    /// An unqualified name resolves to each user's default schema, so two logins could elect in separate tables.
    /// </summary>
    public override TableName Name(string? schema, string table) =>
        base.Name(string.IsNullOrEmpty(schema) ? DefaultSchema : schema, table);

    /// <summary>Later statements then begin another transaction, which is never committed.</summary>
    public override string GuardSession(TableName table) =>
        $"SELECT IIF({HasAutocommit}, 1, 0); SET IMPLICIT_TRANSACTIONS ON";

    public override string ReleaseSession(bool autocommit) =>
        $"IF @@TRANCOUNT > 0 ROLLBACK; SET IMPLICIT_TRANSACTIONS {(autocommit ? "OFF" : "ON")}";

    public override string DescribeSession(TableName table) => $"SELECT CASE WHEN {HasAutocommit} THEN DB_NAME() END";

    public override string SelectRecords(TableName table, int keys) => ReadCommitted + base.SelectRecords(table, keys);

    public override string CreateRecordsTable(TableName table) => CreateTable(
        table,
        $"record_key nvarchar(200) {Binary} PRIMARY KEY, version nvarchar(64) {Binary}, " +
        "content nvarchar(max) NOT NULL");

    /// <summary>The range lock makes a concurrent insert wait, instead of failing with a duplicate key.</summary>
    public override string InsertRecord(TableName table) =>
        $"{ReadCommitted}INSERT INTO {table} (record_key, version, content) SELECT @p0, @p1, @p2 " +
        $"WHERE NOT EXISTS (SELECT 1 FROM {table} WITH (UPDLOCK, HOLDLOCK) WHERE record_key = @p0){SelectCount}";

    public override string UpdateRecord(TableName table) => ReadCommitted + base.UpdateRecord(table) + SelectCount;

    public override string UpdateRecords(TableName table, int count) =>
        ReadCommitted + base.UpdateRecords(table, count) + SelectCount;

    public override string CountTables(TableName table) =>
        $"SELECT CASE WHEN OBJECT_ID(N'{table}', N'U') IS NULL THEN 0 ELSE 1 END";

    public override string CreateFenceTable(TableName table) => CreateTable(
        table,
        $"election nvarchar(200) {Binary} PRIMARY KEY, token bigint NOT NULL, node_id nvarchar(500) {Binary}, " +
        $"incarnation nvarchar(500) {Binary}");

    public override string InsertFence(TableName table) =>
        $"INSERT INTO {table} (election, token, node_id, incarnation) SELECT @p0, 0, N'', N'' " +
        $"WHERE NOT EXISTS (SELECT 1 FROM {table} WITH (UPDLOCK, HOLDLOCK) WHERE election = @p0)";

    /// <summary>
    /// A pooled session keeps the isolation level of its last transaction. One without autocommit would begin a
    /// transaction here that nothing commits.
    /// </summary>
    public override string InsertFenceWithoutLock(TableName table) =>
        $"IF {HasAutocommit} OR @@TRANCOUNT > 0 " +
        $"INSERT INTO {table} (election, token, node_id, incarnation) SELECT @p0, 0, N'', N'' " +
        $"WHERE NOT EXISTS (SELECT 1 FROM {table} WITH (READCOMMITTED) WHERE election = @p0)";

    public override string AdvanceFence(TableName table) => base.AdvanceFence(table) + SelectCount;

    public override string CreateCommitTable(TableName table) =>
        CreateTable(table, DefineCommitColumns($"nvarchar(32) {Binary}", $"nvarchar(max) {Binary}"));

    /// <summary>The count is the last result, because a trigger can return results too.</summary>
    public override async Task<int> CountWrittenAsync(DbCommand write, CancellationToken cancellationToken)
    {
        await using var results = await write.ExecuteReaderAsync(cancellationToken);
        object? last;
        do
        {
            last = await results.ReadAsync(cancellationToken) ? results.GetValue(0) : null;
        }
        while (await results.NextResultAsync(cancellationToken));
        return last as int? ?? 0;
    }

    /// <summary>
    /// The driver would retry errors such as a missing database after 10 s, so only a timeout would ever be reported.
    /// Its pool would also repeat a failed login's error for up to a minute, without contacting the server.
    /// </summary>
    public override async Task OpenAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            await Drivers.OpenWithoutRetryAsync(connection, cancellationToken);
        }
        catch (DbException)
        {
            Drivers.ClearSqlClientPool(connection);
            throw;
        }
    }

    public override Task EndSessionAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        Drivers.ClearSqlClientPool(connection);
        return Task.CompletedTask;
    }

    public override SqlFailure Classify(DbException exception) => NumberOf(exception, "HelpLink.EvtID") switch
    {
        1205 or 2601 or 2627 or 2714 or 3960 => SqlFailure.Conflict,
        208 => SqlFailure.MissingTable,
        4060 => SqlFailure.MissingDatabase,
        18456 => SqlFailure.LoginFailed,
        229 or 230 or 262 or 2760 or 15247 => SqlFailure.PermissionDenied,
        976 or 978 or 3906 => SqlFailure.ReadOnly,
        1222 => SqlFailure.Locked,
        _ => SqlFailure.Other,
    };

    /// <summary>The fence excludes a concurrent insert, and a range lock would block other tenants.</summary>
    protected override string InsertCommit(TableName table, string values, string hasKey) =>
        $"INSERT INTO {table} ({CommitColumns}) SELECT {values} " +
        $"WHERE NOT EXISTS (SELECT 1 FROM {table} WHERE {hasKey})";

    protected override string Limit(int count) => $"OFFSET 0 ROWS FETCH NEXT {count} ROWS ONLY";

    protected override string Quote(string name) => $"[{name}]";

    /// <summary>Without a fixed size, the server caches a plan for each combination of lengths.</summary>
    protected override void Configure(DbParameter parameter)
    {
        if (parameter.Value is string text)
            parameter.Size = text.Length <= MaxShortString ? MaxShortString : -1;
    }

    /// <summary><c>CREATE SCHEMA</c> must be alone in its batch, and the table is compiled after it.</summary>
    private static string CreateTable(TableName table, string columns) => table.Schema == DefaultSchema
        ? $"IF OBJECT_ID(N'{table}', N'U') IS NULL CREATE TABLE {table} ({columns})"
        : $"IF SCHEMA_ID(N'{table.Schema}') IS NULL EXEC(N'CREATE SCHEMA [{table.Schema}]'); " +
            $"IF OBJECT_ID(N'{table}', N'U') IS NULL EXEC(N'CREATE TABLE {table} ({columns})')";
}
